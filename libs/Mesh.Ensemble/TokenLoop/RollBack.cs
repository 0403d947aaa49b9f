using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Undoes in one session what an expert has brought about that was found to answer otherwise than its model. By effect: the text stays up to the first token
/// that the others alone would have chosen otherwise. Only what its reader does not have, or takes back, can be undone.
/// </summary>
internal sealed class RollBack(
    EnsembleTokenLoop loop, GenerationRequest request, SessionRouting routing, SessionText text, Roster roster, Evidence evidence,
    TokenChoice choice, Drafting drafting, Outbox outbox)
{
    private readonly Disownment _first = loop.Disownments.Last;
    private Disownment _seen = loop.Disownments.Last;

    /// <summary>
    /// Looks at who was disowned since the last time. True: the text was cut, so that what the experts are being asked is out of date. Costs a comparison when
    /// nothing has happened.
    /// </summary>
    public bool Follow()
    {
        if (_seen.Next is null)
            return false;
        var hadPart = false;
        while (_seen.Next is { } next)
        {
            _seen = next;
            hadPart |= roster.Disown(next.Expert);
        }
        return hadPart && Undo();
    }

    /// <summary>The session is over: tells of whoever was disowned too late.</summary>
    public void End()
    {
        if (request.Answer is not { } answer)
            return;
        ExpertId[] experts = [.. roster.Lanes.SelectMany(static lane => lane.Seat.Parts)];
        foreach (var expert in loop.Disownments.End(answer, experts, _first))
            loop.OnDisowned?.Invoke(expert, [answer]);
    }

    private bool Undo()
    {
        var (length, lanes) = (text.Answered, roster.Lanes);
        // Without kept answers nobody knows what the others would have chosen: what is still here is chosen anew.
        var undoable = choice.Repeatable == 0 ? outbox.Waiting : Math.Min(choice.Repeatable, request.TakesBack ? length : outbox.Waiting);
        var from = length - undoable;
        var kept = undoable == 0 ? length : choice.Repeat(lanes, from);
        foreach (var lane in lanes)
            if (routing.HasDisowned(lane))
                lane.Acquit(from);
        if (kept == length)
            return false;
        foreach (var lane in lanes)
            lane.Settle();
        var agreed = text.Cut(kept, request.Prompt.Span);
        foreach (var lane in lanes)
            lane.Cut(agreed);
        evidence.OnCut();
        drafting.OnCut();
        routing.ReplaceGate(text, lanes);
        outbox.Drop(length - kept);
        return true;
    }
}
