using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Mesh.Inference;
using Mesh.Platform.Catalog;

namespace Expert.Worker.Experts;

/// <summary>What experts compute with, as hashes. Each file is read once, in the background, as long as it stays the same.</summary>
internal sealed class ModelIdentities(ModelRoots roots)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<string>>> _files = new();

    /// <summary>
    /// SHA-256 over the library's version and the hashes of the model's files and adapters; empty until it is inspected.
    /// Experts that share it give the same answers but for rounding.
    /// </summary>
    public async Task<string> OfAsync(HostedExpert expert)
    {
        if (expert.Machine is { } machine)
            return await machine.IdentifyAsync(expert.Stopping);
        if (expert.Card is not { } card)
            return "";
        var facts = new StringBuilder(LlamaExpert.Library);
        foreach (var part in SplitFile.All(card.ModelPath))
            facts.Append(' ').Append(await HashAsync(part));
        foreach (var adapter in roots.Resolve(expert.Spec with { DraftModelPath = null }, card.ModelPath).Spec.Adapters)
            facts.Append(CultureInfo.InvariantCulture, $" {adapter.Scale:r} {await HashAsync(adapter.Path)}");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts.ToString())));
    }

    private Task<string> HashAsync(string path)
    {
        var file = new FileInfo(path);
        return _files.GetOrAdd($"{path} {file.Length} {file.LastWriteTimeUtc.Ticks}", _ => new(() => Task.Run(async () =>
        {
            await using var stream = File.OpenRead(path);
            return Convert.ToHexStringLower(await SHA256.HashDataAsync(stream));
        }))).Value;
    }
}
