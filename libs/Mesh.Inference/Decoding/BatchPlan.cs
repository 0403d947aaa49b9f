using Mesh.Contracts.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>How the time of a batch follows its tokens.</summary>
internal enum BatchCost
{
    /// <summary>A dense model on a CPU: small batches lose nothing.</summary>
    Proportional,

    /// <summary>On a GPU, and in a mixture of experts, a token is cheaper in a larger batch.</summary>
    Falling,

    /// <summary>llama.cpp copies the weights in main memory to the GPU for each batch of a prompt, so a small one delays others as long as a full one.</summary>
    Fixed,
}

/// <summary>
/// Fills the next batch: short steps of all sessions first, then prompts, as much of them as the others can wait for. Sarathi's chunked prefill
/// (Agrawal et al., OSDI 2024) with the chunk reckoned from the speed of prompts lately.
/// </summary>
internal sealed class BatchPlan
{
    /// <summary>A step of at most so many tokens is a token with its drafts. A longer one is read in chunks, as a prompt.</summary>
    public const int ShortStep = 2 * Contracts.Steps.StepLimits.Drafts;

    private const int LeastPrompt = 32;

    /// <summary>llama.cpp's attention on CPUs takes so many tokens of a prompt at once; fewer take as long.</summary>
    private const int Tile = 64;

    /// <summary>Nobody waits, but somebody may come: so many times the share of a prompt beside others.</summary>
    private const int Alone = 8;

    private readonly int _outputs;
    private readonly bool _alone;
    private readonly BatchCost _cost;
    private readonly InferenceOptions _options;
    private readonly SpeedMeter _speed;
    private readonly MemoryKind _memory;
    private bool _hadSingleTokens;

    /// <param name="alone">One step at a time, as much of it as there is room for.</param>
    /// <param name="outputs">Rows of logits one decode may ask for; more end the process.</param>
    public BatchPlan(BatchBuffer batch, InferenceOptions options, bool alone, int outputs, SpeedMeter speed, BatchCost cost, MemoryKind memory) =>
        (Batch, _options, _alone, _outputs, _speed, _cost, _memory) = (batch, options, alone, outputs, speed, cost, memory);

    public BatchBuffer Batch { get; }

    /// <summary>How many steps take part in the batch.</summary>
    public int Works { get; private set; }

    /// <summary>Tokens of this batch and those of the same prompts that follow.</summary>
    public int Coming { get; private set; }

    public void Build(List<StepWork> running)
    {
        var hadImage = Batch.Image is not null;
        Batch.Clear();
        (Works, Coming) = (0, 0);
        foreach (var work in running)
        {
            work.BatchCount = 0;
            Coming += Remaining(work);
        }
        // A batch has either tokens or the cells of one image, so the two take turns.
        if (running.Find(static work => work.Chunk is not null) is { } reader && running.Exists(static work => work.Chunk is null) is var othersWait
            && (_alone ? reader == running[0] : !(hadImage && othersWait)))
        {
            AddImage(reader, _alone || !reader.Chunk!.Shape.IsCausal ? Batch.Capacity : RoomForPrompts(othersWait));
            return;
        }
        if (_alone)
        {
            Add(running[0], TokensOfPlainStep(running[0]));
            return;
        }
        if (_memory is { IsRecurrent: true, Window: > 0 })
        {
            AddEqualSteps(running);
            return;
        }
        foreach (var work in running)
            if (Remaining(work) <= ShortStep)
                Add(work, ShortStep);
        var room = RoomForPrompts(Works > 0);
        foreach (var work in running)
        {
            if (work.BatchCount > 0)
                continue;
            Add(work, room);
            room -= work.BatchCount;
        }
    }

    /// <summary>The shape of a batch changes how sums are rounded. So drafts are decoded one by one here, as they would be without speculation.</summary>
    public static int TokensOfPlainStep(StepWork work) =>
        work.RepeatsFirst && work.Next == work.Request.Position ? 1 : Math.Max(1, work.End - work.Request.Drafts - work.Next);

    /// <summary>
    /// For recurrent layers llama.cpp splits a batch whose steps differ in length, and a split batch loses cells of sliding layers (see <see cref="Rewinder.PinDraftWindows"/>).
    /// So in a model with both, two kinds of batch take turns: all single-token steps, and the oldest longer step.
    /// </summary>
    private void AddEqualSteps(List<StepWork> running)
    {
        var longer = running.Find(static work => Remaining(work) > 1 && work.Chunk is null);
        if (longer is null || !_hadSingleTokens)
            foreach (var work in running)
                if (Remaining(work) == 1)
                    Add(work, 1);
        _hadSingleTokens = Works > 0;
        if (!_hadSingleTokens)
            Add(longer!, RoomForPrompts(othersWait: false));
    }

    private void AddImage(StepWork work, int most)
    {
        var (chunk, sequence) = (work.Chunk!, work.Sequence!);
        var start = ImageCells.WholeLength(sequence.Tokens);
        (work.BatchStart, work.BatchCount, Works) = (0, Math.Min(most, start + chunk.Cells.Length - work.Next), 1);
        Batch.Fill(chunk, work.Next - start, work.BatchCount, sequence.PositionOf(start), sequence.Number);
    }

    private int RoomForPrompts(bool othersWait)
    {
        if (_cost == BatchCost.Fixed || (_cost == BatchCost.Falling && !othersWait))
            return Batch.Capacity;
        var tokens = _speed.Speed.Prompt * _options.PromptShare.TotalSeconds;
        return (int)Math.Clamp(othersWait ? tokens : Math.Ceiling(Alone * tokens / Tile) * Tile, Math.Min(othersWait ? LeastPrompt : Tile, Batch.Capacity), Batch.Capacity);
    }

    private static int Remaining(StepWork work) => work.Next < work.End ? work.End - work.Next : 1;

    private void Add(StepWork work, int most)
    {
        var count = Math.Min(Math.Min(most, Remaining(work)), Batch.Capacity - Batch.Count);
        if (work.Stage is { } stage)
            count = Math.Min(count, stage.Limit - work.Next);
        if (work.Checkpoints.Count > 0)
            count = Math.Min(count, work.Checkpoints[^1] - work.Next);
        work.BatchStart = Batch.Count;
        for (var i = 0; i < count; i++)
        {
            var position = work.Next + i;
            var output = position >= work.FirstRow;
            if (output && Batch.Outputs == _outputs)
                break;
            var token = position < work.End ? work.Request.Tokens[position - work.Request.Position] : work.Continued;
            if (ImageCells.IsCell(token))
                break;
            Batch.Add(token, work.Sequence!.NextPosition + i, work.Sequence.Number, output);
            work.BatchCount++;
        }
        if (work.BatchCount > 0)
            Works++;
    }
}
