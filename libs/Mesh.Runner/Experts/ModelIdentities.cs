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
        expert.Card is { } card ? Hash(LlamaExpert.Library + await ListFilesAsync(expert.Spec, card)) : "";

    /// <summary>Its <see cref="ModelCard.Digest"/>; empty until it is inspected. The first call begins to read the files.</summary>
    /// <remarks>It is kept with the expert, because a loaded model stays what it is when its file is replaced.</remarks>
    public Task<string> DigestAsync(HostedExpert expert) => expert switch
    {
        { Digest: { IsFaulted: false } known } => known,
        { Card: { } card } => expert.Digest = DigestAsync(expert.Spec, card),
        _ => Task.FromResult(""),
    };

    /// <summary>A template that is read from a file loses its carriage returns, so they do not count.</summary>
    private async Task<string> DigestAsync(ExpertSpec spec, ModelCard card) => Hash($"{await ListFilesAsync(spec, card)}\n{spec.ChatTemplate?.ReplaceLineEndings("\n")}");

    private async Task<string> ListFilesAsync(ExpertSpec spec, ModelCard card)
    {
        var facts = new StringBuilder();
        foreach (var part in SplitFile.All(card.ModelPath))
            facts.Append(' ').Append(await files.OfAsync(part));
        foreach (var adapter in roots.Resolve(spec with { DraftModelPath = null }, card.ModelPath).Spec.Adapters)
            facts.Append(CultureInfo.InvariantCulture, $" {adapter.Scale:r} {await files.OfAsync(adapter.Path)}");
        return facts.ToString();
    }

    private static string Hash(string facts) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)));
}
