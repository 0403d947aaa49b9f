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
    private readonly ConditionalWeakTable<IExpertChannel, Line> _lines = [];

    /// <param name="isAlone">They share no batch with others' texts, which would change their rounding.</param>
    /// <exception cref="ArgumentException">A text does not fit the replica's context.</exception>
    /// <exception cref="Contracts.Requests.ApiException">Unavailable: the replica did not do it.</exception>
    public async Task<TextStates[]> ReadAsync(ExpertPeer replica, IReadOnlyList<QuestionTokens> texts, bool isAlone, CancellationToken cancellationToken)
    {
        if (texts.Any(text => text.Tokens.Length > Math.Min(replica.Card.ContextLength, StateCodec.MaxTokens)))
            throw new ArgumentException($"The question does not fit its context of {replica.Card.ContextLength} tokens.");
        using var step = replica.Load.Begin(time);
        var (line, group) = (_lines.GetValue(replica.Channel, static _ => new()), isAlone ? texts : null);
        var waiting = texts.Select(text => new Waiting(text.Tokens, group)).ToList();
        using var leaving = cancellationToken.Register(() => waiting.ForEach(one => one.States.TrySetCanceled(cancellationToken)));
        bool isIdle;
        lock (line)
        {
            waiting.ForEach(line.Waiting.Enqueue);
            (isIdle, line.IsServed) = (!line.IsServed, true);
        }
        if (isIdle)
            _ = ServeAsync(replica, line);
        var states = await Task.WhenAll(waiting.Select(one => one.States.Task));
        return [.. texts.Zip(states, (text, all) => new TextStates(all[text.Start..text.End], all[text.End..]))];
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

    private async Task ServeAsync(ExpertPeer replica, Line line)
    {
        var maxTokens = Math.Min(StateCodec.MaxTokens, StateCodec.MaxValues / Math.Max(1, replica.Card.Weights?.Width ?? 1));
        while (NextBatch(line, maxTokens) is [_, ..] batch)
        {
            using var stop = new CancellationTokenSource();
            var call = CallAsync(replica, batch, stop.Token);
            // A call that nobody waits for any more must not hold up the next one.
            await Task.WhenAny(Task.WhenAll(batch.Select(one => one.States.Task)));
            await stop.CancelAsync();
            await call;
        }
    }

    private async Task CallAsync(ExpertPeer replica, List<Waiting> batch, CancellationToken cancellationToken)
    {
        try
        {
            var states = await embedder.StatesAsync(replica, batch.ConvertAll(one => one.Tokens), cancellationToken);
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
        public Queue<Waiting> Waiting { get; } = new();
        public bool IsServed { get; set; }
    }

    /// <param name="Group">Only texts of one group share a call.</param>
    private sealed record Waiting(int[] Tokens, object? Group)
    {
        public TaskCompletionSource<float[][]> States { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
