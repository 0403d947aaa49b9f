using Mesh.Contracts.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Fills the next batch for those whose turn it is by <see cref="TimeShare"/>. Prompts are read in chunks, and short steps join them, as in
/// Sarathi (Agrawal et al., OSDI 2024).
/// </summary>
internal sealed class BatchPlan
{
    /// <summary>A step of at most so many tokens is a token with its drafts. A longer one is read in chunks, as a prompt.</summary>
    public const int ShortStep = 2 * Contracts.Steps.StepLimits.Drafts;

    /// <summary>So many prompts of a similar length are read without pauses, so that their answers then share batches.</summary>
    private const int Crowd = 3;

    private readonly int _outputs;
    private readonly bool _alone;
    private readonly BatchCost _cost;
    private readonly InferenceOptions _options;
    private readonly SpeedMeter _speed;
    private readonly MemoryKind _memory;
    private BatchTurn? _turn;
    private int _promptTokens, _capacity;

    /// <param name="alone">One step at a time, as much of it as there is room for.</param>
    /// <param name="outputs">Rows of logits one decode may ask for; more end the process.</param>
    public BatchPlan(BatchBuffer batch, InferenceOptions options, bool alone, int outputs, SpeedMeter speed, BatchCost cost, MemoryKind memory) =>
        (Batch, _options, _alone, _outputs, _speed, _cost, _memory) = (batch, options, alone, outputs, speed, cost, memory);

    public BatchBuffer Batch { get; }

    /// <summary>How many steps take part in the batch.</summary>
    public int Works { get; private set; }

    /// <summary>Tokens of this batch and those of the same prompts that follow.</summary>
    public int Coming { get; private set; }

    public TimeShare Share { get; init; } = new(TimeProvider.System);

    /// <summary>The most cells that the cache can have. No prompt overtakes the oldest unless both fit.</summary>
    public int MaxCells { get; init; } = int.MaxValue;

    /// <summary>
    /// For recurrent layers llama.cpp splits a batch whose steps differ in length, and a split batch loses cells of sliding layers
    /// (see <see cref="Rewinder.PinDraftWindows"/>). So in a model with both, a batch has single tokens or one longer step.
    /// </summary>
    private bool NeedsEqualSteps => _memory is { IsRecurrent: true, Window: > 0 };

    /// <summary>How long the next batch should wait for an answer's step. Zero: it begins now.</summary>
    public TimeSpan TimeToWait(List<StepWork> running) => Survey(running) is { Oldest: not null, StepTokens: 0, Pauses: true } pending
        ? Share.TimeToWait(pending.Shorter is not null)
        : TimeSpan.Zero;

    /// <param name="running">Oldest first.</param>
    /// <param name="maxTokens">What the context takes at once.</param>
    public void Build(List<StepWork> running, int maxTokens = int.MaxValue)
    {
        _capacity = Math.Min(Batch.Capacity, maxTokens);
        Batch.Clear();
        (Works, Coming, _promptTokens) = (0, 0, 0);
        foreach (var work in running)
        {
            work.BatchCount = 0;
            Coming += Remaining(work);
        }
        var pending = Survey(running);
        _turn = pending.Oldest is null ? null : Share.Next(pending is { StepTokens: > 0, Pauses: true }, pending.Shorter is not null);
        if (_turn is null or BatchTurn.Answers)
            AddSteps(running);
        else
            AddPrompts(running, pending, _turn == BatchTurn.OldestPrompt ? pending.Oldest! : pending.Shorter!);
    }

    /// <summary>After <see cref="TimeShare.OnBegun"/> and the decode.</summary>
    public void OnComputed() => Share.OnComputed(_turn, (double)_promptTokens / Math.Max(Batch.Count, 1));

    /// <summary>The shape of a batch changes how sums are rounded. So drafts are decoded one by one here, as they would be without speculation.</summary>
    public static int TokensOfPlainStep(StepWork work) => Math.Max(1, work.End - work.Request.Drafts - work.Next);

    private bool IsPrompt(StepWork work) => work.Chunk is not null || Remaining(work) > (NeedsEqualSteps && !_alone ? 1 : ShortStep);

    /// <summary>A batch has either tokens or the cells of one image.</summary>
    private bool SharesBatch(StepWork prompt) => !_alone && !NeedsEqualSteps && prompt.Chunk is null;

    private Pending Survey(List<StepWork> running)
    {
        StepWork? oldest = null, shortest = null;
        var (steps, prompts, longest, cells) = (0, 0, 0, 0L);
        foreach (var work in running)
        {
            cells += work.Next;
            if (!IsPrompt(work))
            {
                steps += Remaining(work);
                continue;
            }
            (oldest, prompts, longest) = (oldest ?? work, prompts + 1, Math.Max(longest, Remaining(work)));
            if (shortest is null || Remaining(work) < Remaining(shortest))
                shortest = work;
        }
        if (oldest is null)
            return default;
        var overtakes = shortest != oldest && cells + Remaining(oldest) + Remaining(shortest!) <= MaxCells;
        var pauses = !SharesBatch(oldest) || (longest > PromptChunk.Tile && (prompts < Crowd || longest / 2 > Share.ShortestPrompt));
        return new(oldest, overtakes ? shortest : null, steps, pauses);
    }

    private void AddSteps(List<StepWork> running)
    {
        foreach (var work in running)
            if (!IsPrompt(work) && !(_alone && Works > 0))
                Add(work, _alone ? TokensOfPlainStep(work) : ShortStep);
    }

    private void AddPrompts(List<StepWork> running, Pending pending, StepWork first)
    {
        var steps = SharesBatch(first) ? Math.Min(pending.StepTokens, _capacity / 2) : 0;
        // Whoever comes while a prompt is read ahead may have to wait for the end of its batch. So it is with a line that no abort reaches.
        var othersWait = pending.StepTokens > 0 || (pending.Pauses && Share.ExpectsStep) || first.Request.Scope.IsAhead
            || (first.Request.Scope.IsBatch && (_memory.IsRecurrent || _cost != BatchCost.Proportional));
        var size = _alone || first.Chunk is { Shape.IsCausal: false }
            ? _capacity
            : PromptChunk.Size(_cost, _speed.Speed.Prompt * _options.PromptShare.TotalSeconds, othersWait, steps, _capacity);
        if (first.Chunk is not null)
            AddImage(first, size);
        else
            Add(first, _alone ? TokensOfPlainStep(first) : size - steps);
        _promptTokens = first.BatchCount;
        if (!SharesBatch(first))
            return;
        AddSteps(running);
        foreach (var work in running)
            // A part of a long prompt would only delay the short one whose turn it is.
            if (work != first && IsPrompt(work) && (first == pending.Oldest || !pending.Pauses || Remaining(work) <= size - Batch.Count))
            {
                Add(work, size - Batch.Count);
                _promptTokens += work.BatchCount;
            }
    }

    private void AddImage(StepWork work, int most)
    {
        var (chunk, sequence) = (work.Chunk!, work.Sequence!);
        var start = ImageCells.WholeLength(sequence.Tokens);
        (work.BatchStart, work.BatchCount, Works) = (0, Math.Min(most, start + chunk.Cells.Length - work.Next), 1);
        Batch.Fill(chunk, work.Next - start, work.BatchCount, sequence.PositionOf(start), sequence.Number);
    }

    private static int Remaining(StepWork work) => work.End - work.Next;

    private void Add(StepWork work, int most)
    {
        var count = Math.Min(Math.Min(most, Remaining(work)), _capacity - Batch.Count);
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
            var token = work.Request.Tokens[position - work.Request.Position];
            if (ImageCells.IsCell(token))
                break;
            Batch.Add(token, work.Sequence!.NextPosition + i, work.Sequence.Number, output);
            work.BatchCount++;
        }
        if (work.BatchCount > 0)
            Works++;
    }

    /// <param name="Oldest">Null: there is no prompt.</param>
    /// <param name="Shorter">The prompt that may overtake it.</param>
    /// <param name="Pauses">Answers get batches of their own between those of the prompts.</param>
    private readonly record struct Pending(StepWork? Oldest, StepWork? Shorter, int StepTokens, bool Pauses);
}
