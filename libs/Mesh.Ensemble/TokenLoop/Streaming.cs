using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// When a lone expert computes ahead of the router, and how far. It draws each token as the router will, so it need not wait for the next step.
/// To change to rounds with drafts, the credit is left to run out: that wastes no decode, and takes nothing back.
/// </summary>
/// <param name="isPaced">The generation gives way to others between two tokens.</param>
internal sealed class Streaming(SessionRouting routing, SessionText text, SharedSampling sampling, bool isPaced)
{
    /// <summary>The credit lasts for two round trips and so many seconds: replies come in bursts, and a busy router may pause.</summary>
    private const double Slack = 0.3;

    private const int MinCredit = 4;

    /// <summary>A stream goes on despite so many wrong tokens, and one more in every so many.</summary>
    private const int FirstCorrections = 2, TokensPerCorrection = 8;

    /// <summary>So much of what drafts save may be spent on round trips while the next ones are awaited.</summary>
    private const double Trust = 0.5;

    /// <summary>An edit breaks a lookup's match for so many tokens. The credit must keep running out meanwhile.</summary>
    private const int EditPause = 3;

    private int _corrections, _pause;
    private bool _givesCredit;

    /// <summary>The one that may stream in this round.</summary>
    public Lane? Lane { get; private set; }

    /// <summary>It is computing the newest token already, or has done so.</summary>
    public bool IsAhead { get; private set; }

    /// <summary>Before each round, while the lanes have their last replies.</summary>
    public void Begin(List<Lane> lanes)
    {
        (Lane, IsAhead, _givesCredit) = (null, false, false);
        if (lanes is not [var lane])
            return;
        var wasAhead = lane is { HasAnswered: true, KnowsWindow: true, Reply.Credit: > 0 };
        if (wasAhead && lane.Reply.NextToken != text.Last)
            _corrections++;
        if (!Allows(lane))
            return;
        (Lane, IsAhead) = (lane, wasAhead && lane.Reply.NextToken == text.Last);
        // The runner has been idle since its credit ran out.
        if (lane is { HasAnswered: true, Reply.WasAhead: true } && !IsAhead)
            lane.Pace.Costs.Charge(1 - lane.Pace.DecodeShare);
    }

    /// <summary>Drafts come in runs, which a new stream would delay. So none begins while drafts have the lead at this replica.</summary>
    /// <param name="mayDraft">The session can have drafts at all.</param>
    /// <returns>Whether the round can have drafts.</returns>
    public bool Choose(bool wantsDrafts, bool mayDraft)
    {
        _givesCredit = !wantsDrafts && _pause == 0 && !(mayDraft && Lane is { Pace.Costs.LeadOverStream: > 0 });
        _pause = Math.Max(wantsDrafts && IsAhead ? EditPause : 0, _pause - 1);
        return !IsAhead;
    }

    /// <summary>A round has ended.</summary>
    /// <param name="saved">The rounds that its drafts have saved, or would have without the stream, less their cost.</param>
    public void OnVerified(double saved) => Lane?.Pace.Costs.AddLead(Trust * saved - (1 - Lane.Pace.DecodeShare));

    /// <summary>Makes a voter's step one of the stream, if it is to be.</summary>
    /// <param name="room">Tokens that the text may still get after the next one.</param>
    public void Grant(Lane lane, int room)
    {
        // The lane may have moved to another replica since the round began.
        if (lane != Lane || !(IsAhead || (_givesCredit && room > 0)) || !Allows(lane))
            return;
        var (way, decode) = (lane.Pace.LongWay, lane.Pace.Parts.Decode);
        var credit = (int)Math.Clamp((2 * way + Slack) / (decode + 1e-9), MinCredit, StepLimits.Credit);
        (lane.Request.Continuation, lane.Request.Credit) = (1, _givesCredit ? Math.Min(Math.Min(credit, lane.Peer.Card.MaxCredit), room) : 0);
    }

    /// <summary>After a wrong token, a recurrent model reads the whole answer again.</summary>
    private bool Allows(Lane lane) =>
        !isPaced && routing.Options.CoupledDrafts && lane is { Translation: null, Peer.Channel.Streams: true } && sampling.IsKnownTo(lane.Peer)
        && _corrections <= (lane.Peer.Card.IsRecurrent ? 0 : FirstCorrections + text.Answered / TokensPerCorrection);
}
