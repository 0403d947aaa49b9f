using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Gateway;

/// <summary>Decides which files a machine gets: only those of the mesh's own experts, from the model roots, and only if it may serve them. No path is told.</summary>
internal sealed class ExpertOffers(ModelRoots roots, HubModels hub, FileHashes hashes, SplitForecast? forecast = null)
{
    /// <summary>A folder may hold hundreds of models, so only the headers of the largest are read.</summary>
    private const int MaxForecasts = 4;

    /// <param name="isOwn">The machine was invited as one of the mesh's own.</param>
    public Offers List(MeshNeeds needs, bool isOwn)
    {
        (NeededExpert Need, long Bytes)[] unknown =
            [.. needs.Experts.Where(need => need is { MemoryBytes: 0, Spec: { Stages: null, Adapters.Count: 0 } }).Select(need => (need, WeightBytes(need.Spec)))];
        var largest = unknown.Where(one => one.Bytes > 0).OrderByDescending(one => one.Bytes).Take(MaxForecasts).Select(one => one.Need).ToArray();
        NeededExpert[] all = [.. needs.Experts.Select(need => forecast is not null && largest.Contains(need) ? forecast.Of(need) : need)];
        ExpertId[] split = [.. all.Where(need => need.IsSplit || need.Spec.Stages >= 2).Select(need => need.Spec.Id)];
        var undecided = unknown.Where(one => one is { Bytes: 0, Need.IsSplit: false } && HubModels.IsNamed(one.Need.Spec)).Select(one => one.Need.Spec.Id);
        var whole = ListWhole(needs with { Experts = [.. all.Where(need => need.Spec.Stages is not >= 2)] }, isOwn);
        return isOwn ? whole with { Split = split, Undecided = [.. undecided], Listed = needs.Listed, Ensembles = needs.Ensembles }
            : whole with { WithholdsStages = split.Length > 0, Listed = needs.Listed?.Intersect(whole.Experts.Select(offer => offer.Expert)).ToArray() };
    }

    private Offers ListWhole(MeshNeeds needs, bool isOwn)
    {
        var (offers, weights) = (new List<Offer>(), new Dictionary<string, int>());
        NeededExpert[] allowed = [.. needs.Experts.Where(need => MayHave(needs, need.Spec, isOwn))];
        foreach (var need in allowed)
        {
            var (spec, memory, told) = need;
            if (FilesOf(spec) is not var (parts, adapters) || (told > 0 ? told : HubModels.IsNamed(spec) ? CachedBytes(spec) : Bytes(parts)) is not (> 0 and var bytes))
                continue;
            weights.TryAdd(parts.FirstOrDefault() ?? spec.ModelPath, weights.Count);
            // A model that was refused has no card. A usual KV cache adds a quarter.
            offers.Add(new(spec.Id, HubModels.IsNamed(spec) ? spec.ModelPath : null, weights[parts.FirstOrDefault() ?? spec.ModelPath], bytes, Bytes(adapters),
                memory > 0 ? memory : bytes + bytes / 4 + Bytes(adapters))
            {
                Naming = isOwn ? need.Naming : null,
                Stamp = FileStamp.Of(spec).Id,
            });
        }
        return new(offers, needs.Experts.Count - allowed.Length, allowed.Length - offers.Count);
    }

    /// <summary>Null: this machine does not get it.</summary>
    /// <param name="one">The router's answer for one expert.</param>
    public Task<OfferedFiles>? Describe(MeshNeeds one, bool isOwn) => Allowed(one, isOwn) is { } spec && FilesOf(spec) is var (parts, adapters)
        ? DescribeAsync(spec, parts, adapters, ProjectorOf(one, spec, isOwn))
        : null;

    /// <inheritdoc cref="Describe"/>
    public string? PathOf(MeshNeeds one, bool isOwn, int file) =>
        Allowed(one, isOwn) is { } spec && FilesOf(spec) is var (parts, adapters)
            ? parts.Concat(adapters).Append(ProjectorOf(one, spec, isOwn)).Append(HeadOf(spec)).OfType<string>().ElementAtOrDefault(file)
            : null;

    /// <summary>The projector that the mesh sends; the machine downloads one of the hub itself. A file that only has a projector's name is not sent.</summary>
    private string? ProjectorOf(MeshNeeds needs, ExpertSpec spec, bool isOwn) => (isOwn || needs.UntrustedReplicas) && !ModelName.IsOfHub(spec.ProjectorPath ?? spec.ModelPath)
        && ProjectorSearch.Find(spec, roots, hub).Path is { } path && ProjectorFiles.IsProjector(path) ? path : null;

    private string? HeadOf(ExpertSpec spec) =>
        !HubModels.IsNamed(spec) && HeadSearch.Find(spec, roots, hub) is { } path && HeadFiles.IsHead(path) ? path : null;

    private static ExpertSpec? Allowed(MeshNeeds one, bool isOwn) => one.Experts is [{ Spec: var spec }] && MayHave(one, spec, isOwn) ? spec : null;

    private static bool MayHave(MeshNeeds needs, ExpertSpec spec, bool isOwn) =>
        isOwn || needs.UntrustedReplicas || (HubModels.IsNamed(spec) && spec is { Adapters.Count: 0, ChatTemplate: null });

    private async Task<OfferedFiles> DescribeAsync(ExpertSpec spec, string[] parts, string[] adapters, string? projector) => new(
        await Task.WhenAll(parts.Select(path => DescribeAsync(path, 1f))),
        await Task.WhenAll(adapters.Select((path, i) => DescribeAsync(path, spec.Adapters[i].Scale))), spec.ChatTemplate, spec.Description, spec.ContextLength)
    {
        Projector = projector is null ? null : await DescribeAsync(projector, 1f),
        Head = HeadOf(spec) is { } head ? await DescribeAsync(head, 1f) : null,
        ProjectorName = projector is not null || spec.ProjectorPath is not { } named ? null : ModelName.IsOfHub(named) ? named : ExpertSpec.NoProjector,
    };

    private async Task<OfferedFile> DescribeAsync(string path, float scale) => new(await hashes.OfAsync(path), new FileInfo(path).Length, scale);

    /// <summary>Null: one of them is not here.</summary>
    private (string[] Parts, string[] Adapters)? FilesOf(ExpertSpec spec)
    {
        try
        {
            return (HubModels.IsNamed(spec) ? [] : [.. SplitFile.All(spec.ModelPath).Select(roots.Resolve)], [.. spec.Adapters.Select(adapter => roots.Resolve(adapter.Path))]);
        }
        catch (ExpertRefusedException)
        {
            return null;
        }
    }

    private long WeightBytes(ExpertSpec spec) => HubModels.IsNamed(spec) ? CachedBytes(spec) : Bytes(FilesOf(spec)?.Parts ?? []);

    private long CachedBytes(ExpertSpec spec)
    {
        try
        {
            return hub.Find(spec) is { } path ? roots.Resolve(spec with { Adapters = [], DraftModelPath = null }, path).Bytes : 0;
        }
        catch (Exception fault) when (fault is HubException or IOException)
        {
            return 0;
        }
    }

    private static long Bytes(string[] files) => files.Sum(path => new FileInfo(path).Length);
}
