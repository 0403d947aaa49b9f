using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Runner.Experts;

/// <summary>What experts compute with, as hashes.</summary>
public sealed class ModelIdentities(ModelRoots roots, FileHashes files)
{
    /// <summary>
    /// SHA-256 over the library's version and the hashes of the model's files and adapters; empty until it is inspected.
    /// Experts that share it give the same answers but for rounding.
    /// </summary>
    public async Task<string> OfAsync(HostedExpert expert) =>
        expert.Card is { } card ? Hash(LlamaExpert.Library + List(expert.Spec, await HashAsync(expert.Spec, card))) : "";

    /// <summary>Its <see cref="ModelCard.Digest"/>; empty until it is inspected. The first call begins to read the files.</summary>
    /// <remarks>It is kept with the expert, because a loaded model stays what it is when its file is replaced.</remarks>
    public Task<string> DigestAsync(HostedExpert expert) => expert switch
    {
        { Digest: { IsFaulted: false } known } => known,
        { Card: { } card } => expert.Digest = DigestAsync(expert.Spec, card),
        _ => Task.FromResult(""),
    };

    /// <summary>The digest that an expert has with these files. A template that is read from a file loses its carriage returns, so they do not count.</summary>
    /// <param name="hashes">In the order of <see cref="PathsOf"/>.</param>
    public static string DigestOf(ExpertSpec spec, IReadOnlyList<string> hashes) => Hash($"{List(spec, hashes)}\n{spec.ChatTemplate?.ReplaceLineEndings("\n")}");

    /// <summary>The files that a digest covers: the model's parts, then the adapters.</summary>
    public string[] PathsOf(ExpertSpec spec, ModelCard card) =>
        [.. SplitFile.All(card.ModelPath), .. roots.Resolve(spec with { DraftModelPath = null }, card.ModelPath).Spec.Adapters.Select(adapter => adapter.Path)];

    private async Task<string> DigestAsync(ExpertSpec spec, ModelCard card) => DigestOf(spec, await HashAsync(spec, card));

    private async Task<List<string>> HashAsync(ExpertSpec spec, ModelCard card)
    {
        var hashes = new List<string>();
        foreach (var path in PathsOf(spec, card))
            hashes.Add(await files.OfAsync(path));
        return hashes;
    }

    private static string List(ExpertSpec spec, IReadOnlyList<string> hashes) => string.Concat(hashes.Select((hash, i) =>
        i - (hashes.Count - spec.Adapters.Count) is >= 0 and var adapter
            ? string.Create(CultureInfo.InvariantCulture, $" {spec.Adapters[adapter].Scale:r} {hash}")
            : $" {hash}"));

    private static string Hash(string facts) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)));
}
