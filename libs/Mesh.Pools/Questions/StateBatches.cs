using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Pools.Experts;
using Mesh.Templates;

namespace Mesh.Pools.Questions;

/// <summary>
/// Has questions read side by side. A replica takes one call at a time, so all texts that arrive during a call go together in the next one, and share a batch there.
/// A lone text waits for nobody. Safe for concurrent use.
/// </summary>
internal sealed class StateBatches(IEmbedder embedder, TimeProvider time)
{
    /// <summary>What llama.cpp computes at once. A larger call would be no faster, and its first text would wait for its last.</summary>
    private const int MaxTokens = 128;

    /// <summary>
    /// A text waits up to so many timeouts while the replica finishes the calls before it. A question that is not read goes to every expert, so giving up on a reader
    /// that is only busy would multiply the load just when it is highest.
    /// </summary>
    private const int MaxTimeouts = 4;

    private readonly ConditionalWeakTable<IExpertChannel, Line> _lines = [];

    /// <param name="isAlone">They share no batch with others' texts, which would change their rounding.</param>
    /// <exception cref="TimeoutException">The replica finished no call within <paramref name="timeout"/>, or the line was too long.</exception>
    /// <exception cref="ArgumentException">A text does not fit the replica's context.</exception>
    /// <exception cref="Contracts.Requests.ApiException">Unavailable: the replica did not do it.</exception>
    public async Task<TextStates[]> ReadAsync(ExpertPeer replica, IReadOnlyList<QuestionTokens> texts, bool isAlone, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (texts.Any(text => text.Tokens.Length > Math.Min(replica.Card.ContextLength, StateCodec.MaxTokens)))
            throw new ArgumentException($"The question does not fit its context of {replica.Card.ContextLength} tokens.");
        using var step = replica.Load.Begin(time);
        var (line, group) = (_lines.GetValue(replica.Channel, static _ => new()), isAlone ? texts : null);
        var waiting = texts.Select(text => new Waiting(text.Tokens, group)).ToList();
        bool isIdle;
        lock (line)
        {
            waiting.ForEach(line.Waiting.Enqueue);
            (isIdle, line.IsServed) = (!line.IsServed, true);
        }
        if (isIdle)
            _ = ServeAsync(replica, line);
        try
        {
            var states = await WaitAsync(Task.WhenAll(waiting.Select(one => one.States.Task)), line, timeout, cancellationToken);
            return [.. texts.Zip(states, (text, all) => new TextStates(all[text.Start..text.End], all[text.End..]))];
        }
        finally
        {
            waiting.ForEach(one => one.States.TrySetCanceled(CancellationToken.None));
        }
    }

    /// <summary>Empty when nobody waits; the line is idle then.</summary>
    private static List<Waiting> NextBatch(Line line, int maxTokens)
    {
        var (batch, tokens) = (new List<Waiting>(), 0);
        lock (line)
        {
            while (line.Waiting.TryPeek(out var next)
                && (batch.Count == 0 || (batch.Count < EmbeddingCodec.MostTexts && tokens + next.Tokens.Length <= maxTokens && next.Group == batch[0].Group)))
            {
                if (line.Waiting.Dequeue().States.Task.IsCompleted)
                    continue;
                batch.Add(next);
                tokens += next.Tokens.Length;
            }
            line.IsServed = batch.Count > 0;
        }
        return batch;
    }

    private async Task<float[][][]> WaitAsync(Task<float[][][]> states, Line line, TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var timeouts = 1; ; timeouts++)
        {
            var calls = Volatile.Read(ref line.Calls);
            try
            {
                return await states.WaitAsync(timeout, time, cancellationToken);
            }
            catch (TimeoutException) when (timeouts < MaxTimeouts && Volatile.Read(ref line.Calls) != calls)
            {
                // It is busy, and not stuck.
            }
        }
    }

    private async Task ServeAsync(ExpertPeer replica, Line line)
    {
        var maxTokens = Math.Min(MaxTokens, StateCodec.MaxValues / Math.Max(1, replica.Card.Weights?.Width ?? 1));
        while (NextBatch(line, maxTokens) is [_, ..] batch)
        {
            using var stop = new CancellationTokenSource();
            var call = CallAsync(replica, line, batch, stop.Token);
            // A call that nobody waits for any more must not hold up the next one.
            await Task.WhenAny(Task.WhenAll(batch.Select(one => one.States.Task)));
            await stop.CancelAsync();
            await call;
        }
    }

    private async Task CallAsync(ExpertPeer replica, Line line, List<Waiting> batch, CancellationToken cancellationToken)
    {
        try
        {
            var states = await embedder.StatesAsync(replica, batch.ConvertAll(one => one.Tokens), cancellationToken);
            Interlocked.Increment(ref line.Calls);
            for (var i = 0; i < batch.Count; i++)
                batch[i].States.TrySetResult(states[i]);
        }
        catch (Exception fault)
        {
            batch.ForEach(one => one.States.TrySetException(fault));
        }
    }

    private sealed class Line
    {
        /// <summary>Those that the replica has finished.</summary>
        public int Calls;

        public Queue<Waiting> Waiting { get; } = new();
        public bool IsServed { get; set; }
    }

    /// <param name="Group">Only texts of one group share a call.</param>
    private sealed record Waiting(int[] Tokens, object? Group)
    {
        public TaskCompletionSource<float[][]> States { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
