using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications.Messages;
using Governance.Workflows.Notifications.Receivers;

namespace Governance.Workflows.Notifications;

/// <summary>Says which message one receiver gets next, and when. It is not stored: a start tries at once. Times are unix ms.</summary>
internal sealed class Retries
{
    /// <summary>After so many refusals, later messages may pass a message.</summary>
    private const int PassAfter = 3;

    /// <summary>After so many, a message is dropped if it is refused right after another was taken, or times out.</summary>
    private const int DropAfter = 10;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), MaxPause = TimeSpan.FromMinutes(15), MaxAge = TimeSpan.FromDays(3);

    private Dictionary<string, int> _refusals = [];
    private bool _hasJustDelivered;

    /// <summary>Failed attempts since the last delivery.</summary>
    public int Failures { get; private set; }

    public long NotBefore { get; private set; }

    /// <summary>The oldest, unless it keeps being refused. A new message ends the pause, so that a halt does not wait for it.</summary>
    /// <param name="due">Oldest first.</param>
    public Milestone? Choose(IReadOnlyList<Milestone> due)
    {
        var known = _refusals;
        _refusals = due.Select(Wording.IdOf).ToDictionary(id => id, known.GetValueOrDefault);
        if (!_refusals.Keys.All(known.ContainsKey))
            NotBefore = 0;
        return due.Count == 0 ? null : _hasJustDelivered || RefusalsOf(due[0]) < PassAfter ? due[0] : due.MinBy(RefusalsOf);
    }

    public void OnDelivered() => (Failures, NotBefore, _hasJustDelivered) = (0, 0, true);

    /// <returns>Whether the message is given up.</returns>
    public bool OnFailed(Milestone message, AttemptResult result, long now)
    {
        var isRefused = result is AttemptResult.Refused or AttemptResult.TimedOut;
        var refusals = _refusals[Wording.IdOf(message)] += isRefused ? 1 : 0;
        // A slow receiver may take every copy. And the first failures after a long pause may be those of a network that is still waking.
        var isHopeless = (isRefused && refusals >= DropAfter && (_hasJustDelivered || result == AttemptResult.TimedOut))
            || (now - message.Time > MaxAge.TotalMilliseconds && Failures >= DropAfter);
        NotBefore = now + (long)Math.Min(FirstPause.TotalMilliseconds * Math.Pow(2, Failures), MaxPause.TotalMilliseconds);
        (Failures, _hasJustDelivered) = (Failures + 1, false);
        return isHopeless;
    }

    private int RefusalsOf(Milestone message) => _refusals[Wording.IdOf(message)];
}
