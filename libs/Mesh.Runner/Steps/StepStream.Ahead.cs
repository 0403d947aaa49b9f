using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

// After a step with credit, the runner makes the next steps itself, from the tokens that the expert draws.
public sealed partial class StepStream
{
    /// <summary>
    /// Replies within this time go out together. No reader notices that, and each burst wakes threads that take a core from the decode.
    /// </summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(75);

    /// <summary>Steps that wait for credit. Their sessions are idle to the expert.</summary>
    private readonly Dictionary<SessionId, StepSlot> _parked = [];

    private long _sentAt;

    /// <summary>
    /// Whether a reply can wait for the next one. The router must see it in time to send more credit, and a wrong guess at once. To be called under the lock.
    /// </summary>
    private bool MayWait(StepSlot slot)
    {
        var (now, credit) = (_time.GetTimestamp(), slot.Limit - slot.Request.Position - 1);
        if (slot is { Request: { IsAhead: true, Sampling.IsCertain: true }, Reply.NextToken: not null } && !_ending && 3 * (slot.Unsent + 1) < credit
            && _time.GetElapsedTime(_sentAt, now) + TimeSpan.FromMicroseconds(slot.Reply.ComputeMicroseconds) < Burst)
            return true;
        _sentAt = now;
        return false;
    }

    /// <summary>Makes an answered slot the session's next step, if there is one. To be called under the lock.</summary>
    private bool TryGoAhead(StepSlot slot)
    {
        if (slot.Request.Credit == 0 || _ending || slot.Reply.NextToken is not { } token)
            return false;
        slot.Request.GoAhead(token, _sessions.GetValueOrDefault(slot.Request.Session));
        slot.Asked.ResetWrittenCount();
        slot.Answered.ResetWrittenCount();
        return true;
    }

    /// <summary>A new step or a release makes the parked one moot. To be called under the lock.</summary>
    private void DropParked(SessionId session)
    {
        if (_parked.Remove(session, out var slot))
            Return(slot);
    }

    private void Extend(StepCredit credit)
    {
        var session = credit.Session;
        StepSlot? slot;
        lock (_gate)
        {
            if (!_sessions.ContainsKey(session))
                return;
            _sessions[session] = credit.Accepted;
            _heads?.Accept(session, credit.Accepted);
            if (!(_running.TryGetValue(session, out slot) || _parked.TryGetValue(session, out slot)) || slot.Request.Turn != credit.Turn)
                return;
            slot.Limit = credit.Limit;
            if (!slot.HasCredit || !_parked.Remove(session))
                return;
            _running.Add(session, slot);
        }
        Start(slot);
    }
}
