using System.IO.Hashing;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.PromptCache;

/// <summary>A hash of all that must be equal for a state to be of use: weights, adapters, the cache's type, and the form of a state.</summary>
internal static class PromptCacheIdentity
{
    /// <summary>Reading tens of gigabytes would slow every load. So a large file counts by its header and by samples of every tensor.</summary>
    private const int WholeBytes = 16 << 20, HeaderBytes = 256 << 10, SampleBytes = 1024, Samples = 2;

    /// <summary>Tests move the 16-bit states of these between <see cref="PortableBuilds"/>. Any other state stays with its build.</summary>
    private static readonly string[] PortableArchitectures =
    [
        "llama", "qwen3", "qwen3moe", "qwen3vl", "qwen35", "qwen35moe", "gemma3", "gemma4", "gpt-oss", "deepseek2", "lfm2",
        "nemotron_h_moe", "granitehybrid", "mamba",
    ];

    private static readonly LlamaLayout[] PortableBuilds = [LlamaLayout.Ggml029, LlamaLayout.Ggml023];

    /// <returns>Null: a file cannot be read, or is not the one that was loaded any more.</returns>
    public static UInt128? Of(ExpertSpec spec, ModelPlan plan)
    {
        var isPortable = plan.KvType == CacheShape.F16 && PortableBuilds.Contains(LlamaLibrary.Layout)
            && PortableArchitectures.Contains(plan.Facts.Architecture);
        var hash = new XxHash128();
        hash.Append(Encoding.UTF8.GetBytes($"{plan.KvType} {(isPortable ? "portable" : LlamaLibrary.Layout.GgmlVersion)}"));
        // Earlier releases saved wrong states of these, under the hash without such a word.
        if (plan.Rope is { } rope)
            hash.Append(rope.IsLong ? "long factors"u8 : "short factors"u8);
        if (ArchitectureLimits.HasOneSequence(plan.Facts.Architecture))
            hash.Append("one sequence"u8);
        try
        {
            Add(hash, plan.File);
            foreach (var adapter in spec.Adapters)
            {
                hash.Append(BitConverter.GetBytes(adapter.Scale));
                Add(hash, GgufFile.Read(adapter.Path));
            }
            return FileStamp.Of(spec.ModelPath).Id == plan.Header.Weights.Id ? hash.GetCurrentHashAsUInt128() : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ModelLoadException)
        {
            return null;
        }
    }

    private static void Add(XxHash128 hash, GgufFile weights)
    {
        var buffer = new byte[64 << 10];
        foreach (var (path, data, tensors) in weights.Parts)
        {
            using var file = File.OpenHandle(path);
            var length = RandomAccess.GetLength(file);
            hash.Append(BitConverter.GetBytes(length));
            Read(0, length <= WholeBytes ? length : HeaderBytes);
            // The vocabulary lies between the two ends of the header.
            Read(Math.Max(0, data - HeaderBytes), HeaderBytes);
            foreach (var tensor in tensors)
                for (var i = 0; i < Samples; i++)
                    Read(data + tensor.Offset + tensor.Bytes / Samples * i, SampleBytes);

            void Read(long from, long bytes)
            {
                for (var at = 0; at < bytes; at += buffer.Length)
                    hash.Append(buffer.AsSpan(0, RandomAccess.Read(file, buffer.AsSpan(0, (int)Math.Min(buffer.Length, bytes - at)), from + at)));
            }
        }
    }
}
