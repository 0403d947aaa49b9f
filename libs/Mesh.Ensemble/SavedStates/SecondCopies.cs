using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Microsoft.Extensions.Logging;

namespace Mesh.Ensemble.SavedStates;

/// <summary>Copies idle conversations to a second replica, one at a time, because a dead machine sends nothing. Safe for concurrent use.</summary>
internal sealed partial class SecondCopies(StateClient client, IExpertPool pool, TimeProvider time, ILogger logger)
{
    private const int MaxWaiting = 32, MaxTries = 3;

    /// <summary>A template may write the end of a prompt otherwise in the next turn.</summary>
    private const int LooseEnd = 16;

    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(3), CopyTimeout = TimeSpan.FromMinutes(5);

    /// <summary>A conversation that never pauses is copied at the end of a turn, once it has waited so long.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly List<Turn> _waiting = [];
    private ITimer? _timer;
    private bool _isCopying;

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>A conversation goes on, so its copy can wait for the end of this turn.</summary>
    public void OnBegun(ExpertPeer source, SavedText text)
    {
        lock (_waiting)
            if (IndexOf(source, text) is >= 0 and var index && Now - _waiting[index].Since < MaxWait)
                _waiting[index] = _waiting[index] with { Due = _waiting[index].Since + 2 * MaxWait };
    }

    /// <param name="replicas">Those that the request allowed.</param>
    /// <param name="prompt">Tokens of the text before the answer.</param>
    public void OnEnded(ExpertPeer source, ExpertPeer[] replicas, SavedText text, int prompt)
    {
        lock (_waiting)
        {
            var (now, index) = (Now, IndexOf(source, text));
            var since = index < 0 ? now : _waiting[index].Since;
            if (index >= 0 || _waiting.Count >= MaxWaiting)
                _waiting.RemoveAt(Math.Max(0, index));
            _waiting.Add(new(source, replicas, text, prompt, since, now - since < MaxWait ? now + Idle : now));
            Schedule();
        }
    }

    private int IndexOf(ExpertPeer source, SavedText text) => _waiting.FindIndex(turn => turn.Source.Id == source.Id
        && turn.Text.Scope.Owner == text.Scope.Owner
        && turn.Text.Tokens.AsSpan().CommonPrefixLength(text.Tokens) >= turn.Prompt - Math.Min(LooseEnd, turn.Prompt / 8));

    /// <summary>To be called under the lock.</summary>
    private void Schedule()
    {
        if (_isCopying || _waiting.Count == 0)
            return;
        _timer?.Dispose();
        var wait = Math.Max(TimeSpan.TicksPerMillisecond, (_waiting.Min(turn => turn.Due) - Now).Ticks);
        // The timer must not keep the request that happens to set it.
        using (ExecutionContext.SuppressFlow())
            _timer = time.CreateTimer(state => _ = CopyNextAsync(), null, new(wait), Timeout.InfiniteTimeSpan);
    }

    private async Task CopyNextAsync()
    {
        Turn? turn;
        lock (_waiting)
        {
            if (_isCopying || (turn = _waiting.MinBy(one => one.Due)) is null || turn.Due > Now)
            {
                Schedule();
                return;
            }
            _waiting.Remove(turn);
            _isCopying = true;
        }
        var isDone = true;
        try
        {
            isDone = await CopyAsync(turn);
        }
        finally
        {
            lock (_waiting)
            {
                if (!isDone && turn.Tries < MaxTries && _waiting.Count < MaxWaiting)
                    _waiting.Add(turn with { Tries = turn.Tries + 1, Due = Now + Idle * turn.Tries * turn.Tries });
                _isCopying = false;
                Schedule();
            }
        }
    }

    /// <returns>False: a later try may copy more.</returns>
    private async Task<bool> CopyAsync(Turn turn)
    {
        var (peers, text) = (PeerIndex.Of(pool.Peers), turn.Text);
        if (peers.Find(turn.Source.Replica) is not { } source || TargetOf(turn, peers) is not { } target)
            return false;
        using var deadline = new CancellationTokenSource(CopyTimeout, time);
        // The next turn often leaves out the answer's reasoning, and then needs the checkpoint before the answer.
        var (whole, prompt) = (await ListAsync(text.Tokens.Length), await ListAsync(turn.Prompt));
        var tokens = StateClient.TokensOf(whole);
        if (tokens == 0 || !await client.CopyAsync(source, target, whole.UnionBy(prompt, block => block.Name), waiting: 0, deadline.Token))
            return false;
        text.MarkAt(target, tokens);
        text.MarkAt(target, StateClient.TokensOf(prompt));
        LogCopied(logger, tokens, source.Replica.Name.Value, target.Replica.Name.Value);
        return tokens >= turn.Prompt - LooseEnd;

        Task<SavedBlock[]> ListAsync(int length) => client.ListAsync(source, text, length, deadline.Token);
    }

    /// <summary>Two workers may be on one computer, so a joined machine comes first. Then comes the one with the earlier turns.</summary>
    private ExpertPeer? TargetOf(Turn turn, PeerIndex peers)
    {
        var (source, now) = (turn.Source, Now.Ticks);
        return turn.Replicas.Select(peer => peers.Find(peer.Replica)).OfType<ExpertPeer>()
            .Where(peer => peer.SharesStates && peer.Id == source.Id && peer.Replica != source.Replica && peer.Load.IsSound(now)
                && peer.Card.ContextLength > turn.Text.Tokens.Length && double.IsFinite(peer.Load.Saved.SecondsFor(1, source.Replica, now)))
            .MaxBy(peer => (peer.Host != source.Host, peer.Card.IsJoined || source.Card.IsJoined, turn.Text.KnownAt(peer), -peer.Load.AllSessions));
    }

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "Copied the state of {Tokens} tokens from {Source} to {Target}.")]
    private static partial void LogCopied(ILogger logger, int tokens, string source, string target);

    /// <param name="Since">When the oldest turn ended that has no copy.</param>
    private sealed record Turn(ExpertPeer Source, ExpertPeer[] Replicas, SavedText Text, int Prompt, TimeSpan Since, TimeSpan Due, int Tries = 1);
}
