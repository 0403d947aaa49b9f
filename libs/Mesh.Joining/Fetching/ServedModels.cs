using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Joining.Dialling;
using Mesh.Joining.Local;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Joining.Fetching;

/// <summary>The models of a machine whose user names none: those that it served before, or those that the mesh needs.</summary>
public static class ServedModels
{
    /// <summary>The models of a machine that only hosts stages. They are not remembered, so that its next start looks at the offers again.</summary>
    public const string None = "";

    /// <summary>Whether the machine has chosen them, and not its owner.</summary>
    public static bool AreFetched(string folder, string? models) => models == ModelFetcher.CatalogueIn(CacheIn(folder));

    /// <summary>What its owner named last, as <c>Mesh:Models</c>. Null: nothing.</summary>
    public static string? Recall(string folder) =>
        File.Exists(PathIn(folder)) && TextFile.Read(PathIn(folder)) is var models && !AreFetched(folder, models) ? models : null;

    public static IReadOnlyList<ExpertSpec> Fetched(string folder) => ModelFetcher.HeldIn(CacheIn(folder));

    /// <summary>Those that came with the models of <see cref="Recall"/>.</summary>
    /// <exception cref="CatalogException">The copy is damaged.</exception>
    public static ExampleQuestions? RecallExamples(string folder) => File.Exists(ExamplesIn(folder)) ? ExamplesFile.Read(ExamplesIn(folder)) : null;

    /// <summary>The examples are copied, so that their file may be deleted.</summary>
    public static void Keep(string folder, string models, ExampleQuestions? examples = null)
    {
        if (examples is not { Count: > 0 })
            DurableFile.Delete(ExamplesIn(folder));
        if (models == None)
            DurableFile.Delete(PathIn(folder));
        else
            DurableFile.Write(PathIn(folder), Encoding.UTF8.GetBytes(GivenPath.Here.ResolveAll(models)));
        if (examples is { Count: > 0 })
            DurableFile.Write(ExamplesIn(folder), JsonSerializer.SerializeToUtf8Bytes(examples));
    }

    /// <summary>For a machine that has a certificate.</summary>
    /// <param name="services">Of a worker.</param>
    /// <param name="models">Of a machine that runs.</param>
    /// <inheritdoc cref="ModelFetcher.FetchAsync"/>
    internal static async Task<string> FetchAsync(
        string folder, Entrance entrance, IServiceProvider services, MachineModels? models, Action<string> say, CancellationToken cancellationToken)
    {
        var memory = services.GetRequiredService<MemoryBudget>().With(await services.GetRequiredService<IHardwareSource>().Found.WaitAsync(cancellationToken));
        Offers? heard = null;
        var named = models?.All.Where(model => model is { Origin: ModelOrigin.Named, IsServer: false }).Select(model => model.Spec) ?? [];
        var fetcher = new ModelFetcher(CacheIn(folder), AskAsync, services.GetRequiredService<FileHashes>(), say, Console.Out, TimeProvider.System)
        {
            Spared = [.. OwnModels.Read(OwnModels.FileIn(folder))?.Pulled ?? [], .. named],
            IsOwn = offer => models?.Brings(offer.Expert) == true,
            Narrow = Narrow,
            OnChanged = () => models?.SetFetched(Fetched(folder), id => heard?.Experts.FirstOrDefault(offer => offer.Expert == id)?.Naming),
        };
        var catalogue = await fetcher.FetchAsync(memory.BudgetBytes, offer => offer.Hub is { } name && IsCached(new() { Id = offer.Expert, ModelPath = name }), cancellationToken);
        if (models is not { AreNamed: true })
            Keep(folder, catalogue);
        return catalogue;

        Offers Narrow(Offers offers)
        {
            heard = models is null ? offers : VotedOffers.Of(offers, models, memory.BudgetBytes);
            foreach (var large in heard.Experts.Where(offer => offer.IsVoted && offer.MemoryBytes > memory.BudgetBytes))
                say($"A vote gives {large.Expert} to this machine, but it does not fit. Raise Mesh__Worker__MemoryBudget.");
            return heard;
        }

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

    public static string CacheIn(string folder) => Path.Combine(folder, "fetched");

    private static string ExamplesIn(string folder) => Path.Combine(folder, "examples.json");

    private static string PathIn(string folder) => Path.Combine(folder, "served.txt");
}
