using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Kernels;

/// <summary>A model in a context of llama.cpp with two threads, which tells whose kernels ran.</summary>
internal sealed class KernelContext : IDisposable
{
    public const int MaxTokens = 512;

    private readonly BatchBuffer _batch = new(MaxTokens);

    public KernelContext(string path, KernelSource source, Func<ContextParams, ContextParams>? with = null)
    {
        // With AMX, ggml would keep most products.
        var kernels = KernelChoice.For(path, source);
        Model = ModelHandle.Load(path, kernels is { Own: not null, Variant.Name: KernelChoice.Amx } ? kernels with { Repacks = false } : kernels);
        var parameters = ContextHandle.DefaultParams() with { Cells = MaxTokens, Threads = 2, BatchThreads = 2 };
        Context = ContextHandle.Create(Model, Census.Attach(with?.Invoke(parameters) ?? parameters));
    }

    public ModelHandle Model { get; }

    public ContextHandle Context { get; }

    public NodeCensus Census { get; } = new();

    public int VocabularySize => Vocabulary.llama_vocab_n_tokens(Model.Vocabulary);

    /// <summary>Every token gets an output.</summary>
    public DecodeResult Decode(ReadOnlySpan<int> tokens, int position = 0)
    {
        _batch.Clear();
        foreach (var token in tokens)
            _batch.Add(token, position++, 0, output: true);
        return Context.Decode(_batch.Native);
    }

    /// <summary>The logits of 46 tokens, from an empty cache. Single tokens follow each other, so that llama.cpp reuses a graph.</summary>
    public float[] Read()
    {
        Context.Clear();
        var (logits, position) = (new List<float>(), 0);
        foreach (var count in (int[])[37, 1, 1, 1, 3, 3])
        {
            Assert.Equal(DecodeResult.Ok, Decode([.. Enumerable.Range(position, count).Select(i => (i * 37 + 11) % 251)], position));
            for (var i = 0; i < count; i++)
                logits.AddRange(Context.Logits(i, VocabularySize));
            position += count;
        }
        return [.. logits];
    }

    public void Dispose()
    {
        Context.Dispose();
        Model.Dispose();
        Census.Dispose();
        _batch.Dispose();
    }
}
