using System.Text;
using System.Text.Json;
using Expert.Worker.Gateway;
using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Runner.Experts;

namespace Expert.Worker.Joining;

/// <summary>The models of a machine whose user names none: those that it served before, or those that the mesh needs.</summary>
internal static class ServedModels
{
    /// <summary>The models of a machine that only hosts stages. They are not remembered, so that its next start looks at the offers again.</summary>
    public const string None = "";

    private static readonly TimeSpan OffersPollInterval = TimeSpan.FromSeconds(15);

    /// <summary>Whether the machine has chosen them, and not its owner.</summary>
    public static bool AreFetched(string folder, string? models) => models == ModelFetcher.CatalogueIn(CacheIn(folder));

    /// <summary>What it served last, as <c>Mesh:Models</c>. Null: nothing, or files that it had fetched are gone.</summary>
    public static string? Recall(string folder)
    {
        if (!File.Exists(PathIn(folder)))
            return null;
        var models = TextFile.Read(PathIn(folder));
        return models != ModelFetcher.CatalogueIn(CacheIn(folder)) || IsComplete(models) ? models : null;
    }

    /// <summary>Those that came with the models of <see cref="Recall"/>.</summary>
    /// <exception cref="CatalogException">The copy is damaged.</exception>
    public static ExampleQuestions? RecallExamples(string folder) => File.Exists(ExamplesIn(folder)) ? ExamplesFile.Read(ExamplesIn(folder)) : null;

    /// <summary>The examples are copied, so that their file may be deleted.</summary>
    public static void Keep(string folder, string models, ExampleQuestions? examples = null)
    {
        if (examples is not { Count: > 0 })
            File.Delete(ExamplesIn(folder));
        if (models == None)
            File.Delete(PathIn(folder));
        else
            DurableFile.Write(PathIn(folder), Encoding.UTF8.GetBytes(GivenPath.Here.ResolveAll(models)));
        if (examples is { Count: > 0 })
            DurableFile.Write(ExamplesIn(folder), JsonSerializer.SerializeToUtf8Bytes(examples));
    }

    /// <summary>For a machine that has a certificate.</summary>
    /// <param name="services">Of a worker.</param>
    /// <inheritdoc cref="ModelFetcher.FetchAsync"/>
    public static async Task<string> FetchAsync(string folder, Entrance entrance, IServiceProvider services, Action<string> say, CancellationToken cancellationToken)
    {
        var memory = services.GetRequiredService<MemoryBudget>().With(await services.GetRequiredService<IHardwareSource>().Found.WaitAsync(cancellationToken));
        var fetcher = new ModelFetcher(CacheIn(folder), AskAsync, services.GetRequiredService<FileHashes>(), say, Console.Out, TimeProvider.System);
        var catalogue = await fetcher.FetchAsync(memory.BudgetBytes, offer => offer.Hub is { } name && IsCached(new() { Id = offer.Expert, ModelPath = name }), cancellationToken);
        Keep(folder, catalogue);
        return catalogue;

        Task AskAsync(Func<IOfferSource, Task> call) => entrance.AnyAsync(async gateway =>
        {
            await call(gateway);
            return true;
        }, cancellationToken);

        bool IsCached(ExpertSpec spec)
        {
            try
            {
                return services.GetRequiredService<HubModels>().Find(spec) is not null;
            }
            catch (HubException)
            {
                return false;
            }
        }
    }

    /// <summary>For a machine without models. Completes if the mesh's downloads turn out to need no split. It stops asking once a model does.</summary>
    public static async Task WaitForNoSplitAsync(Func<Task<Offers>> ask, TimeProvider time, CancellationToken cancellationToken)
    {
        while (true)
        {
            Offers? offers = null;
            try
            {
                offers = await ask();
            }
            catch (Exception fault) when (fault is HttpRequestException or JoinRefusedException)
            {
                // The connection reports that.
            }
            if (offers is { Split.Count: 0, Undecided.Count: 0 })
                return;
            await Task.Delay(offers is { Split.Count: > 0 } ? Timeout.InfiniteTimeSpan : OffersPollInterval, time, cancellationToken);
        }
    }

    private static bool IsComplete(string catalogue)
    {
        try
        {
            return ModelCatalog.Read(catalogue, Path.GetDirectoryName(catalogue)!)
                .SelectMany(spec => spec.Adapters.Select(adapter => adapter.Path).Concat(HubModels.IsNamed(spec) ? [] : SplitFile.All(spec.ModelPath))).All(File.Exists);
        }
        catch (CatalogException)
        {
            return false;
        }
    }

    private static string CacheIn(string folder) => Path.Combine(folder, "fetched");

    private static string ExamplesIn(string folder) => Path.Combine(folder, "examples.json");

    private static string PathIn(string folder) => Path.Combine(folder, "served.txt");
}
