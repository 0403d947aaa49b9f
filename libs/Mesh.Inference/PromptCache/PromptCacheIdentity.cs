using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.PromptCache;

/// <summary>SHA-256 over all that must be equal for a state to be of use: weights, adapters, library, and the shape of the context.</summary>
internal static class PromptCacheIdentity
{
    /// <summary>
    /// Weights are compared by samples: reading tens of gigabytes at every start would take longer than computing entries. What the model says after one shows the
    /// rest.
    /// </summary>
    private const int Samples = 256, SampleBytes = 4096;

    /// <exception cref="IOException">A file cannot be read.</exception>
    public static byte[] Of(ExpertSpec spec, ModelPlan plan, int gpuLayers, MemoryKind memory)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        // The whole length changes with the budget, and a state does not depend on it.
        hash.AppendData(BitConverter.GetBytes(plan.Context.UsualLength));
        hash.AppendData(BitConverter.GetBytes(plan.CellBytes));
        // What computes on a GPU may lay out keys and values in another way.
        hash.AppendData(BitConverter.GetBytes(gpuLayers));
        hash.AppendData(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(LlamaLibrary.Layout.GgmlVersion)));
        // Older versions saved such models' states with holes in the window. Their files must not be found.
        if (memory.HasState)
            hash.AppendData([.. "checkpoint"u8, .. BitConverter.GetBytes(plan.KvType)]);
        foreach (var part in SplitFile.Of(spec.ModelPath) is { } split ? Enumerable.Range(1, split.Count).Select(split.PathOf) : [spec.ModelPath])
            Add(hash, part);
        foreach (var adapter in spec.Adapters)
        {
            hash.AppendData(BitConverter.GetBytes(adapter.Scale));
            Add(hash, adapter.Path);
        }
        return hash.GetHashAndReset();
    }

    private static void Add(IncrementalHash hash, string path)
    {
        using var file = File.OpenHandle(path);
        var length = RandomAccess.GetLength(file);
        hash.AppendData(BitConverter.GetBytes(length));
        Span<byte> sample = stackalloc byte[SampleBytes];
        var step = Math.Max(SampleBytes, length / Samples);
        for (var at = 0L; at < length; at += step)
            hash.AppendData(sample[..RandomAccess.Read(file, sample, at)]);
    }
}
