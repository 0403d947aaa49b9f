using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Hub.Http;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;

namespace Mesh.Hub;

/// <param name="Name">For a pull: of the largest quantization that fits a worker, else of the repository.</param>
/// <param name="Source">The name of that file, which a vote needs. Null: none fits, or it would not load.</param>
/// <param name="About">Lines for people, with the publisher's words in them.</param>
public sealed record FoundModel(string Name, string? Source, IReadOnlyList<string> About);

/// <summary>Finds GGUF models on the hub. One request lists repositories, and one for each, all at once, tells its files' sizes.</summary>
/// <param name="architectures">Those that llama.cpp knows; empty if it does not tell.</param>
public sealed class ModelSearch(IReadOnlySet<string> architectures, MachineMemory[] workers, MachineMemory[] joined)
{
    private const int MaxResults = 10, MaxWords = 200, TimeoutSeconds = 20;
    private const string Untold = "not stated";

    /// <exception cref="HubException">The words are none, or the hub cannot be asked.</exception>
    public async Task<FoundModel[]> FindAsync(string words, HubSettings settings, TimeProvider time, CancellationToken cancellationToken)
    {
        if (words.Trim() is not { Length: > 0 and <= MaxWords } asked)
            throw new HubException(HubFault.Wrong, $"Search for a part of a model's name, with 1 to {MaxWords} characters.");
        if (settings.IsOffline)
            throw new HubException(HubFault.Unreachable, "HF_HUB_OFFLINE forbids a search of the hub.");
        using var http = new HubHttp(settings);
        using var deadline = new Deadline(TimeSpan.FromSeconds(TimeoutSeconds), time, cancellationToken);
        var api = new HubApi(http, settings, time);
        var query = $"search={Uri.EscapeDataString(asked)}&filter=gguf&sort=downloads&limit={MaxResults}";
        var listed = await api.ReadOnceAsync<RepositoryInfo?[]>($"api/models?{query}", "api/models", deadline);
        var ids = listed.Select(one => one?.Id).OfType<string>().Where(HubName.IsRepository).Take(MaxResults);
        return await Task.WhenAll(ids.Select(async id =>
        {
            try
            {
                return Describe(id, await api.ReadOnceAsync<RepositoryInfo>($"api/models/{id}/revision/main?blobs=true", id, deadline));
            }
            catch (HubException fault)
            {
                return new FoundModel(ModelName.Hub + id, null, [fault.Message]);
            }
        }));
    }

    private FoundModel Describe(string repository, RepositoryInfo info)
    {
        var sizes = (info.Siblings ?? []).Where(file => file.Size is > 0 and <= HubApi.MostFileBytes)
            .Where(file => HubName.IsFile(file.Rfilename ?? "")).ToLookup(file => file.Rfilename!, file => file.Size!.Value);
        var all = ModelFile.In(sizes.Select(file => file.Key));
        var files = ModelFile.Quantizations(all, file => file.Parts.Sum(part => sizes[part].First())).Select(one => new
        {
            Name = $"{one.File.NameIn(repository, all)}",
            one.File.Path,
            Size = Sizes.Of(one.Bytes),
            AtWorker = SuggestedModel.Place(one.Bytes, workers),
            AtJoined = SuggestedModel.Place(one.Bytes, joined),
        }).ToList();
        var own = files.Find(file => file.AtWorker is not null);
        var larger = files.Find(file => (file.AtWorker ?? file.AtJoined) is not null);
        // The hub reads one file's header, and that may be a projector's.
        var (architecture, context) = info.Gguf is { Architecture: not "clip" } header ? header : new(null, null);
        var isKnown = architecture is null || architectures.Count == 0 ? (bool?)null : architectures.Contains(architecture);
        var licences = (info.Tags ?? []).Select(tag => tag?.Split(':', 2) is ["license", var name] ? name : null).OfType<string>();
        string?[] about =
        [
            $"Licence: {string.Join(", ", licences.DefaultIfEmpty(Untold))}. Context: {context?.ToString("#,0 tokens") ?? Untold}.",
            $"Architecture: {architecture ?? Untold}{(isKnown is { } it ? $", {(it ? "known" : "unknown")} to this llama.cpp" : "")}.",
            own?.AtWorker is var (machine, processor) ? $"{own.Size}, on the {processor} of {machine}."
                : files.Count == 0 ? "It has no GGUF file that is a whole model."
                : workers.Length == 0 ? "No worker has reported its memory yet." : "None of its files fits a worker's memory.",
            larger == own ? null : $"{larger!.Name} ({larger.Size}) fits the machine {larger.AtJoined?.Machine}. Pull it there.",
            info.Gated?.ToString() is "auto" or "manual" ? "It is gated: accept its terms on the hub, and set HF_TOKEN." : null,
        ];
        var source = own is null || isKnown == false ? null : new HubName(repository, file: own.Path);
        return new(own?.Name ?? ModelName.Hub + repository, source?.ToString(), [.. about.OfType<string>()]);
    }
}
