using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Splitting;

namespace Mesh.Inference.Tests.Splitting;

/// <summary>A stage or a whole model in a context of llama.cpp, without a decode loop. It reads one fixed script of batches.</summary>
internal sealed unsafe class BareStage : IDisposable
{
    private const int BatchTokens = 256, Sequences = 3;

    private readonly ModelFacts _facts;
    private readonly StageFacts? _stage;
    private readonly ModelHandle _model;

    public BareStage(
        string path, bool isUnified = true, WeightsSplit? split = null, KernelSource kernels = KernelSource.Auto,
        Func<ContextParams, ContextParams>? with = null)
    {
        var file = GgufFile.Read(path);
        (_facts, _stage) = (ModelFacts.Read(file), StageFacts.Read(file));
        _model = ModelHandle.Load(path, KernelChoice.For(path, kernels), split: split);
        Table = _stage is { IsFirst: true } ? TokenTable.Open(file) : null;
        Tap = _stage is { IsLast: false } ? new(_facts.Architecture, _stage.Layers.Count, _facts.Embedding, BatchTokens) : null;
        var parameters = ContextHandle.DefaultParams() with { Cells = Sequences * 768, BatchTokens = BatchTokens, MicroBatchTokens = 96, MaxSequences = Sequences };
        parameters = parameters with { Threads = 1, BatchThreads = 1, UnifiedKv = Convert.ToByte(isUnified), SwaFull = Convert.ToByte(!isUnified) };
        parameters = Tap?.Attach(parameters) ?? parameters;
        Context = ContextHandle.Create(_model, with?.Invoke(parameters) ?? parameters);
    }

    public ContextHandle Context { get; }

    public HiddenTap? Tap { get; }

    public TokenTable? Table { get; }

    /// <summary>What the decodes have allocated.</summary>
    public long AllocatedBytes { get; private set; }

    public static float[] Run(SplitModel model, LayerRange layers, int tokens, float[]? input, bool isUnified = true, WeightsSplit? split = null)
    {
        var path = Path.Combine(Path.GetTempPath(), $"mesh-{Guid.NewGuid():N}.gguf");
        try
        {
            using var stage = new BareStage(StageFiles.Write(model.FileOf(layers), path), isUnified, split);
            return stage.Run(tokens, input);
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>Three sequences of unequal length share the batches. Before the last steps, one is saved, removed and restored.</summary>
    /// <param name="tokens">Of the longest prompt.</param>
    /// <param name="input">What the stage before has given.</param>
    /// <returns>The hidden states or the logits of all entries.</returns>
    public float[] Run(int tokens, float[]? input = null)
    {
        Context.Clear();
        int[] prompts = [2, 2, 2, 0, 0, 0, 0, 0, .. Enumerable.Repeat(1, tokens), 0, 0];
        var (output, lengths, done) = (new List<float>(), new int[Sequences], 0);
        Array.ForEach([.. prompts.Chunk(BatchTokens)], Step);
        using (NativeBlock whole = Context.Save(1), checkpoint = Context.Save(1, StatePart.Checkpoint))
            Assert.True(Context.Remove(1, 0) && Context.Restore(1, whole) && Context.Restore(1, checkpoint, StatePart.Checkpoint));
        Assert.Equal(tokens - 1, Context.LastPosition(1));
        Assert.InRange(Context.FirstPosition(1), 0, tokens - 1);
        Array.ForEach<int[]>([[2, 1, 1, 0], [1], [1]], Step);
        return [.. output];

        void Step(int[] sequences)
        {
            int[] positions = [.. sequences.Select(sequence => lengths[sequence]++)], ids = [.. Enumerable.Range(done, sequences.Length).Select(i => (i * 37 + 11) % 251)];
            var rows = input?[(done * _facts.Embedding)..((done + ids.Length) * _facts.Embedding)] ?? new float[ids.Length * _facts.Embedding];
            output.AddRange(Decode(sequences, [.. positions, .. positions, .. positions, .. new int[ids.Length]], ids, rows));
            done += ids.Length;
        }
    }

    public void Dispose()
    {
        Context.Dispose();
        _model.Dispose();
        Tap?.Dispose();
        Table?.Dispose();
    }

    private float[] Decode(int[] sequences, int[] planes, int[] ids, float[] rows)
    {
        var (count, width) = (ids.Length, Tap is null ? _facts.Vocabulary : _facts.Embedding);
        var output = new float[count * width];
        var lists = stackalloc int*[count];
        var counts = stackalloc int[count];
        var flags = stackalloc byte[count];
        var before = GC.GetAllocatedBytesForCurrentThread();
        fixed (int* sequence = sequences, positions = planes, tokens = ids)
        fixed (float* embeddings = rows)
        {
            for (var i = 0; i < count; i++)
            {
                lists[i] = sequence + i;
                (counts[i], flags[i]) = (1, 1);
                Table?.Read(ids[i], rows.AsSpan(i * _facts.Embedding, _facts.Embedding));
            }
            var batch = new Batch { TokenCount = count, Positions = positions, SequenceCounts = counts, Sequences = lists, Outputs = flags };
            Tap?.Begin();
            if (Context.Decode(_stage is null ? batch with { Tokens = tokens } : batch with { Embeddings = embeddings }) is not DecodeResult.Ok and var result)
                Assert.Fail($"{result}: {LlamaLog.TakeErrors()}");
        }
        for (var i = 0; i < count; i++)
            (Tap is null ? Context.Logits(i, width) : Tap.Row(Context, i)).CopyTo(output.AsSpan(i * width));
        AllocatedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
        return output;
    }
}
