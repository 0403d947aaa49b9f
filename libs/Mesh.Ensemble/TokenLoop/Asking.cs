using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Writes the questions: what an expert lacks of the text, the drafts that a voter shall verify, and until when the answer is in time.</summary>
internal sealed class Asking(
    SessionRouting routing, Roster roster, Round round, SessionText text, Evidence evidence, Drafting drafting, TokenChoice choice,
    SharedSampling sampling, Streaming streaming, int maxTokens, int images = 0, CacheScope scope = default)
{
    /// <summary>A step gets the timeout once for so many tokens. The pace of short prompts says little of a long one: each token costs more than the one before.</summary>
    private const int TokensPerTimeout = 1024;

    /// <summary>A longer step always reports its progress, which keeps it from timing out while it shares its replica.</summary>
    private const int LongStep = 256;

    private uint _turn;

    /// <summary>Somebody follows the progress of the prompt.</summary>
    public bool ShowsProgress { get; set; }

    /// <summary>One expert alone has all the weight whatever its scores are, and each score costs it a row of logits.</summary>
    private bool IsScored => roster.Lanes.Count > 1 || (round.Number == 1 && evidence.IsPromptWatched);

    /// <summary>Tokens that the text may still get after the next one.</summary>
    private int Room => Math.Min(text.Window - text.Count, maxTokens - text.Answered - 1);

    /// <summary>Anyone who is listed may have to verify the drafts, so they must fit every such window.</summary>
    public int DraftRoom()
    {
        var room = Room;
        foreach (var lane in roster.Lanes)
            if (lane.Admission == Admission.Listed)
                room = Math.Min(room, lane.Window - text.Count);
        return room;
    }

    /// <summary>Gets a voter's distribution for the round: from its last reply if that has it, else by a question.</summary>
    /// <inheritdoc cref="Ask"/>
    public void Vote(Lane lane, long now, bool extends)
    {
        if (lane.HasNext)
            lane.GoOn(round.Number);
        else
            Ask(lane, now, extends);
    }

    /// <inheritdoc cref="Drafting.WorkOf"/>
    public StepShape WorkOf(Lane lane) => drafting.WorkOf(lane);

    /// <param name="extends">The round lasts until this question's own deadline, if that is later.</param>
    public void Ask(Lane lane, long now, bool extends)
    {
        lane.Settle();
        var (request, isAhead) = (lane.Request, lane.IsAhead);
        var (from, room) = (Math.Min(lane.Held, text.Count - 1), Math.Min(Room, lane.Window - text.Count));
        lane.Rejection = RejectionOf(lane);
        request.Reset(lane.Seat.Session, ++_turn, from);
        request.Append(text.Tokens[from..]);
        // A slide of the window moves later tokens up to the anchor.
        request.Scope = scope.NoLaterThan(text.Anchor);
        if (lane.IsVoter)
        {
            if (!isAhead)
                drafting.Add(lane, room);
            // The first token waits for no draft model.
            if (round.Number == 1)
                request.Continuation = 0;
            streaming.Grant(lane, isAhead, room - request.Drafts);
        }
        sampling.Share(lane);
        // In a geometric mix, an untrusted expert could veto any token by giving it next to no probability.
        if (!lane.Peer.IsUntrusted || roster.Lanes.Count == 1 || routing.Options.Mix == MixMode.Arithmetic)
            choice.ShareBiases(request);
        request.Scores = IsScored ? evidence.Wanted(lane, request.TokenCount, request.Drafts) : 0;
        if (request.TokenCount > LongStep || (ShowsProgress && round.Number == 1))
            request.OnProgress = lane.Step.OnProgress;
        var expected = lane.Pace.Expected(request.TokenCount, request.Continuation).Ticks;
        // Nobody waits for a line of a batch, so its mixture loses no expert that rests.
        var least = scope.IsBatch ? routing.Options.TokenTimeout : routing.Options.MinimumDeadline;
        var patience = Math.Max(least.Ticks, (long)(expected * routing.Options.DeadlineFactor));
        if (extends)
            round.Extend(now + patience);
        var timeout = (long)Math.Min(routing.Options.TokenTimeout.Ticks * Math.Max(1, (double)request.TokenCount / TokensPerTimeout), long.MaxValue / 4);
        if (from < text.ImagesEnd)
            timeout += images * ImageLimits.EncodeTimeout.Ticks;
        roster.Ask(lane, round.Number, now, extends ? now + patience : round.Deadline, now + Math.Max(timeout, 2 * patience));
    }

    /// <summary>What the expert has to take back of its last step. A wrong guess costs as much as a long draft.</summary>
    private (int Drafts, int Accepted) RejectionOf(Lane lane)
    {
        var (last, unused) = (lane.Request, lane.Request.Position + lane.Request.TokenCount - lane.Held);
        if (!lane.WasAsked || lane.HasFailed || lane.IsAhead || unused < 0 || unused > last.Drafts)
            return default;
        return lane.Reply.Credit > 0 ? (StepLimits.Drafts, last.Drafts - unused) : unused > 0 ? (last.Drafts, last.Drafts - unused) : default;
    }
}
