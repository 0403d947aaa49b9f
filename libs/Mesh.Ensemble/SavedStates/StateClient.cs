using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.SavedStates;

/// <summary>Lists saved states, and relays them from one replica to another. A failure or a cancellation only makes the result smaller.</summary>
/// <param name="maySpeak">False during a halt.</param>
internal sealed class StateClient(TimeProvider time, Func<bool> maySpeak)
{
    /// <summary>Parts in flight. The steps of running answers queue behind them, so there are few beside those.</summary>
    private const int IdleWindow = 16, BusyWindow = 2;

    /// <summary>A reply has 35 KB of buffers.</summary>
    private readonly ConcurrentQueue<(StepRequest, StepReply)> _free = new();

    public static int TokensOf(IEnumerable<SavedBlock> blocks) => blocks.Select(block => block.Tokens).DefaultIfEmpty().Max();

    /// <summary>The replica's blocks for the first tokens of a text. The router remembers how far they go.</summary>
    public async Task<SavedBlock[]> ListAsync(ExpertPeer peer, SavedText text, int length, CancellationToken cancellationToken)
    {
        var step = new StateStep(StateAction.List) { Text = text.Tokens.AsMemory(0, length), Scope = text.Scope };
        var blocks = step.Decode(await AskAsync(peer, step, cancellationToken));
        var tokens = TokensOf(blocks);
        text.MarkAt(peer, tokens);
        if (tokens >= SavedText.MinTokens)
            peer.Load.Saved.BytesPerToken = int.CreateSaturating(blocks.Sum(block => block.Bytes) / tokens);
        return blocks;
    }

    /// <summary>Sends the blocks that the target lacks.</summary>
    /// <param name="waiting">Sessions at the target that wait for this copy.</param>
    /// <returns>Whether it has them all now.</returns>
    public async Task<bool> CopyAsync(
        ExpertPeer source, ExpertPeer target, IEnumerable<SavedBlock> blocks, int waiting, CancellationToken cancellationToken)
    {
        foreach (var block in blocks)
        {
            try
            {
                await target.Load.Saved.Receiving.WaitAsync(cancellationToken);
            }
            catch (OperationCanceledException)
            {
                return false;
            }
            try
            {
                if (await AskAsync(target, new(StateAction.Has, block), cancellationToken) is null && !await SendAsync(block))
                    return false;
            }
            finally
            {
                target.Load.Saved.Receiving.Release();
            }
        }
        return true;

        async Task<bool> SendAsync(SavedBlock block)
        {
            var (start, sent, parts) = (time.GetTimestamp(), 0L, new Queue<Task<int>>());
            var next = new StateStep(StateAction.Read, block) { Transfer = SessionId.New().Value };
            var areRead = Task.FromResult(true);
            for (var length = 1; length > 0 && sent < block.Bytes; sent += length = await parts.Dequeue())
            {
                var window = source.Load.AllSessions + target.Load.AllSessions > waiting ? BusyWindow : IdleWindow;
                for (; parts.Count < window && next.Length > 0; next = next with { Part = next.Part + 1 })
                {
                    var reading = AskAsync(source, next, cancellationToken);
                    areRead = AreReadAsync(areRead, reading, next.Length);
                    parts.Enqueue(WriteAsync(next, areRead, reading));
                }
            }
            await Task.WhenAll(parts);
            if (sent > 0)
                target.Load.Saved.OnReceived(source.Replica, sent, time.GetElapsedTime(start));
            return sent == block.Bytes;
        }

        async Task<int> WriteAsync(StateStep part, Task<bool> areRead, Task<byte[]?> reading)
        {
            // Behind a gap, the target would wait for the missing part.
            if (!await areRead)
                return 0;
            if (await AskAsync(target, part with { Action = StateAction.Write, Bytes = await reading }, cancellationToken) is not null)
                return part.Length;
            if (!cancellationToken.IsCancellationRequested)
                target.Load.Saved.OnRefused(source.Replica, time.GetElapsedTime(0).Ticks);
            return 0;
        }
    }

    private static async Task<bool> AreReadAsync(Task<bool> earlier, Task<byte[]?> reading, int length) =>
        (await reading)?.Length == length && await earlier;

    /// <returns>Null: no, for whatever reason.</returns>
    private async Task<byte[]?> AskAsync(ExpertPeer peer, StateStep step, CancellationToken cancellationToken)
    {
        if (!peer.SharesStates || !maySpeak() || cancellationToken.IsCancellationRequested)
            return null;
        var (request, reply) = _free.TryDequeue(out var used) ? used : (new(), new());
        request.Reset(SessionId.New(), 1, 0);
        request.State = step;
        try
        {
            await peer.Channel.StepAsync(request, reply, cancellationToken);
            return reply.State;
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or OperationCanceledException)
        {
            return null;
        }
        finally
        {
            (request.State, reply.State) = (null, null);
            if (_free.Count < IdleWindow)
                _free.Enqueue((request, reply));
        }
    }
}
