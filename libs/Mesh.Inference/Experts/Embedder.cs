using System.Diagnostics;
using System.Numerics;
using System.Numerics.Tensors;
using Mesh.Inference.Decoding;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Threads;

namespace Mesh.Inference.Experts;

/// <summary>
/// Normalised embeddings, pooled as the model's file says, in a context of their own, made when first asked for and as long as the texts need. One call at a time.
/// A decoder reads a text in pieces, which are pooled here; an encoder must see it whole, and llama.cpp pools.
/// </summary>
/// <param name="architecture">As the header names it.</param>
/// <param name="maxThreads">Threads that a decode may get.</param>
internal sealed class Embedder(
    ModelHandle model, string architecture, EmbeddingFacts facts, int contextLength, int maxThreads, ThreadChoice threads, DecodeFaults faults)
    : IDisposable
{
    /// <summary>llama.cpp computes the logits of every token too: for the largest vocabularies a piece of this length takes 130 MB, twice.</summary>
    private const int Piece = 128;

    private const int ShortContext = 512;

    /// <summary>Texts whose states are computed side by side.</summary>
    private const int SideBySide = 16;

    private readonly SemaphoreSlim _turn = new(1, 1);
    private Pooling _pooling = facts.Pooling;
    private ContextHandle? _context;
    private BatchBuffer? _batch;
    private int _room;

    /// <summary>Tokens that llama.cpp has made room to compute at once; 0 before the first text.</summary>
    public int BatchTokens => _context?.BatchTokens ?? 0;

    private bool IsWhole => facts.IsEncoder || _pooling == Pooling.Rank;

    private bool IsPooledByLibrary => IsWhole && _pooling != Pooling.None;

    /// <summary>A recurrent model would need memory for a state of each.</summary>
    private int Sequences => IsWhole || model.IsRecurrent || ArchitectureLimits.HasOneSequence(architecture) ? 1 : SideBySide;

    /// <param name="isLastState">The last token's state alone, whatever the file says. For decoders only.</param>
    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, bool isLastState, CancellationToken cancellationToken) =>
        InTurnAsync(() => Embed(tokens.Span, isLastState), cancellationToken);

    /// <summary>The embedding before it is normalised.</summary>
    public Task<float[]> EmbedRawAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        InTurnAsync(() => Embed(tokens.Span, isRaw: true), cancellationToken);

    /// <summary>For each text, the normalised state at each token. The texts share their batches. For decoders only.</summary>
    public Task<float[][][]> StatesAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken) => InTurnAsync(() => States(texts), cancellationToken);

    public void Dispose()
    {
        _turn.Wait();
        Free();
    }

    /// <summary>For <see cref="EmbedAsync"/>, and for who has the embedder for itself.</summary>
    public float[] Embed(ReadOnlySpan<int> tokens, bool isLastState = false, bool isRaw = false)
    {
        Use(facts.RanksAndEmbeds && !isRaw && !isLastState ? Pooling.Rank : facts.Pooling);
        if (isLastState && IsWhole)
            throw new ArgumentException("A model that only embeds or ranks has no last state.", nameof(isLastState));
        if (_context is null || tokens.Length > _room)
            Create(tokens.Length);
        _context!.Clear();
        var vector = IsPooledByLibrary ? Whole(tokens) : InPieces(tokens, isLastState ? Pooling.Last : facts.Pooling);
        // No budget has room for a second long cache that stays.
        if (_room > ContextPlan.Usual)
            Free();
        if (isRaw && !IsPooledByLibrary && facts.Pooling is Pooling.None or Pooling.Mean)
            TensorPrimitives.Divide(vector, tokens.Length, vector);
        return isRaw ? vector : Normalised(vector);
    }

    private async Task<T> InTurnAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            while (true)
                try
                {
                    return await Task.Run(work, cancellationToken);
                }
                catch (InvalidOperationException) when (_context is { HasFailed: true })
                {
                    if (!faults.TryRenew(this, Free))
                        throw;
                }
        }
        finally
        {
            _turn.Release();
        }
    }

    private float[][][] States(IReadOnlyList<int[]> texts)
    {
        Use(facts.Pooling);
        if (IsWhole)
            throw new ArgumentException("A model that only embeds or ranks has no hidden states.", nameof(texts));
        if (texts.Max(text => text.Length) is var longest && (_context is null || longest > _room))
            Create(longest);
        var states = texts.Select(text => new float[text.Length][]).ToArray();
        for (int first = 0, end; first < texts.Count; first = end)
        {
            var tokens = new List<(int Text, int Position)>();
            for (end = first; end < texts.Count && end - first < Sequences && tokens.Count + texts[end].Length <= _room; end++)
                tokens.AddRange(Enumerable.Range(0, texts[end].Length).Select(position => (end, position)));
            _context!.Clear();
            foreach (var piece in tokens.Chunk(_context.BatchTokens))
            {
                _batch!.Clear();
                foreach (var (text, position) in piece)
                    _batch.Add(texts[text][position], position, text - first, output: true);
                DecodeBatch(piece.Length);
                for (var i = 0; i < piece.Length; i++)
                    states[piece[i].Text][piece[i].Position] = Normalised(_context.TokenEmbedding(i, model.EmbeddingLength).ToArray());
            }
        }
        return states;
    }

    private float[] Normalised(float[] vector)
    {
        var norm = TensorPrimitives.Norm<float>(vector);
        if (!float.IsFinite(norm))
            throw new InvalidOperationException("The model computed an embedding that is not finite.");
        // Scores mean what they are, not where they point.
        if (_pooling != Pooling.Rank)
            TensorPrimitives.Divide(vector, Math.Max(norm, float.Epsilon), vector);
        return vector;
    }

    private float[] Whole(ReadOnlySpan<int> tokens)
    {
        Decode(tokens, 0);
        return _context!.SequenceEmbedding(0, _pooling == Pooling.Rank ? model.Classes : model.EmbeddingLength).ToArray();
    }

    private float[] InPieces(ReadOnlySpan<int> tokens, Pooling pooling)
    {
        var vector = new float[model.EmbeddingLength];
        var maxTokens = _context!.BatchTokens;
        for (var start = 0; start < tokens.Length; start += maxTokens)
        {
            var piece = tokens[start..Math.Min(start + maxTokens, tokens.Length)];
            Decode(piece, start);
            for (var i = 0; i < piece.Length; i++)
                if (Counts(pooling, start + i, tokens.Length))
                    TensorPrimitives.Add(vector, _context.TokenEmbedding(i, vector.Length), vector);
        }
        return vector;
    }

    /// <summary>The sum will do for a mean that is normalised.</summary>
    private static bool Counts(Pooling pooling, int position, int length) => pooling switch
    {
        Pooling.Cls => position == 0,
        Pooling.Last => position == length - 1,
        _ => true,
    };

    private void Decode(ReadOnlySpan<int> tokens, int start)
    {
        _batch!.Clear();
        for (var i = 0; i < tokens.Length; i++)
            _batch.Add(tokens[i], start + i, 0, output: true);
        DecodeBatch(tokens.Length);
    }

    private void DecodeBatch(int tokens)
    {
        _context!.UseThreads(threads.Begin(tokens).Threads);
        var begun = Stopwatch.GetTimestamp();
        var result = _context.Decode(_batch!.Native);
        threads.End(tokens, Stopwatch.GetElapsedTime(begun), isLate: false);
        if (result != DecodeResult.Ok)
            throw new InvalidOperationException($"llama_decode returned {result}.");
    }

    /// <summary>A context has one pooling.</summary>
    private void Use(Pooling pooling)
    {
        if (pooling != _pooling)
            Free();
        _pooling = pooling;
    }

    private void Create(int tokens)
    {
        if (ArchitectureLimits.CannotEmbed(architecture))
            throw new ArgumentException($"llama.cpp cannot embed texts with a model of architecture '{architecture}'. Name another model.");
        Free();
        var room = Math.Min(contextLength, Math.Max(ShortContext, (int)BitOperations.RoundUpToPowerOf2((uint)tokens)));
        var parameters = ContextHandle.DefaultParams();
        parameters.Cells = (uint)room;
        parameters.BatchTokens = parameters.MicroBatchTokens = (uint)(IsWhole ? room : Math.Min(room, Piece));
        parameters.Threads = parameters.BatchThreads = maxThreads;
        parameters.Embeddings = 1;
        if (Sequences > 1)
            (parameters.MaxSequences, parameters.UnifiedKv) = ((uint)Sequences, 1);
        parameters.Pooling = (int)(IsPooledByLibrary ? _pooling : Pooling.None);
        if (ArchitectureLimits.NeedsFlashAttention(architecture))
            parameters.FlashAttention = 1;
        try
        {
            _context = ContextHandle.Create(model, parameters);
        }
        catch (ModelLoadException) when (model.IsOnGpu)
        {
            _context = ContextHandle.Create(model, parameters.WithCacheInMainMemory());
        }
        _batch = new(_context.BatchTokens);
        _room = room;
    }

    private void Free()
    {
        _context?.Dispose();
        _batch?.Dispose();
        (_context, _batch, _room) = (null, null, 0);
    }
}
