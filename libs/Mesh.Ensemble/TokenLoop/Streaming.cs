using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Which voters compute ahead of the router, and how far. Each guesses the next token by drawing from its own distribution with the router's noise.
/// Where that is the token which is drawn, its next distribution is on its way already. Only a wrong guess costs it a round trip.
/// To change to drafts, the credit is left to run out: that wastes no decode, and takes nothing back.
/// </summary>
/// <param name="isPaced">The generation gives way to others between two tokens.</param>
internal sealed class Streaming(SessionRouting routing, SessionText text, SharedSampling sampling, bool isPaced)
{
    /// <summary>Credit lasts for two round trips and so many tokens. A certain stream gets so many seconds: its replies come in bursts.</summary>
    private const double SlackTokens = 3, SlackSeconds = 0.3;

    private const int MinCredit = 4;

    /// <summary>Credit ends where a guess is of use less often than this. A guess that is not certain counts as wrong at least so often.</summary>
    private const double MinChance = 0.02;

    /// <summary>
    /// The decodes that a wrong guess costs beyond its round trip: the wait for the one under way, the cores that it took from voters beside it,
    /// and a recurrent model's second reading.
    /// </summary>
    private const double WaitCost = 0.5, LocalCost = 1, RecurrentCost = 1.5;

    /// <summary>A lone expert stays certain despite so many wrong tokens, and one more in every so many.</summary>
    private const int FirstCorrections = 2, TokensPerCorrection = 8;

    /// <summary>So much of what drafts save may be spent on round trips while the next ones are awaited.</summary>
    private const double Trust = 0.5;

    /// <summary>An edit breaks a lookup's match for so many tokens. The credit must keep running out meanwhile.</summary>
    private const int EditPause = 3;

    /// <summary>How often no stream has to be corrected. Voters err at the same tokens, so their own chances do not tell.</summary>
    private readonly Acceptance _allRight = new(chance: 0.8, tries: 5);

    private int _corrections, _pause, _voters = 1;
    private bool _givesCredit, _isAlone;

    /// <summary>Seconds of the voters' longest round trip.</summary>
    private double _way;

    /// <summary>Of the voters that may stream, the one whose plain step takes longest.</summary>
    private Lane? _slowest;

    /// <summary>Every voter has the next distribution, or is computing it, so nobody can be sent drafts.</summary>
    public bool IsAhead { get; private set; }

    /// <summary>The time of a token while the voters stream, as a share of a plain round's.</summary>
    public double TokenTime { get; private set; } = 1;

    public static double ChanceOf(Lane lane) => Math.Min(lane.Guesses.Chance(doubt: 0), 1 - MinChance);

    /// <summary>Before each round, while the lanes have their last replies.</summary>
    public void Begin(List<Lane> lanes, List<Lane> voters)
    {
        (_isAlone, _voters, _way, _slowest, IsAhead) = (lanes.Count == 1, Math.Max(1, voters.Count), 0, null, voters.Count > 0);
        foreach (var lane in lanes)
            if (lane is { IsVoter: true, HasAnswered: true, Request.Credit: > 0 } && !voters.Contains(lane))
                lane.Peer.Channel.Revoke(lane.Seat.Session);
        var (plain, slowest, busy, missed) = (1e-9, 0.0, 0.0, 0.0);
        foreach (var lane in voters)
        {
            var (way, decode, streams) = (RoundCosts.WayOf(lane, _voters), lane.Pace.Parts.Decode, Streams(lane));
            (_way, plain, busy) = (Math.Max(_way, lane.Pace.LongWay), Math.Max(plain, way + decode), Math.Max(busy, streams ? decode : way + decode));
            IsAhead &= lane.IsAhead;
            if (!streams)
                continue;
            missed = Math.Max(missed, IsCertain(lane) ? 0 : way);
            (_slowest, slowest) = way + decode >= slowest ? (lane, way + decode) : (_slowest, slowest);
            // The runner has been idle since its credit ran out.
            if (lane is { HasAnswered: true, Reply: { WasAhead: true, Credit: 0 } })
                lane.Pace.Costs.Charge(way / (way + decode + 1e-9));
        }
        TokenTime = _slowest is null ? 1 : Math.Min(1, (busy + (1 - _allRight.Chance(doubt: 0)) * missed) / plain);
    }

    /// <summary>Drafts come in runs, which a new stream would delay. So none begins while drafts have the lead at the slowest replica.</summary>
    /// <param name="mayDraft">The session can have drafts at all.</param>
    public void Choose(bool wantsDrafts, bool mayDraft)
    {
        _givesCredit = !wantsDrafts && _pause == 0 && !(mayDraft && _slowest is { Pace.Costs.LeadOverStream: > 0 });
        _pause = Math.Max(wantsDrafts && IsAhead ? EditPause : 0, _pause - 1);
    }

    /// <summary>The newest token was drawn.</summary>
    public void OnDrawn(List<Lane> lanes)
    {
        var (hadGuess, wasWrong) = (false, false);
        foreach (var lane in lanes)
        {
            if (lane is not { IsVoter: true, HasAnswered: true, Request.Continuation: 1, Reply.NextToken: { } guess } || lane.Place < lane.Request.Drafts)
                continue;
            lane.Guesses.OnTokens(1);
            lane.Guesses.Learn(guess == text.Last);
            (hadGuess, wasWrong) = (true, wasWrong || (guess != text.Last && lane.Reply.Credit > 0));
        }
        _corrections += wasWrong ? 1 : 0;
        _allRight.OnTokens(1);
        if (hadGuess)
            _allRight.Learn(!wasWrong);
    }

    /// <summary>The drafts of a round were right or wrong.</summary>
    /// <param name="saved">The rounds that they have saved, or would have without the streams, less their cost.</param>
    public void OnVerified(double saved) => _slowest?.Pace.Costs.AddLead(Trust * saved - (1 - TokenTime));

    /// <summary>Makes a voter's step one of its stream, if it is to be.</summary>
    /// <param name="isAhead">See <see cref="Lane.IsAhead"/>.</param>
    /// <param name="room">Tokens that the text may still get after the next one and the step's drafts.</param>
    public void Grant(Lane lane, bool isAhead, int room)
    {
        var (request, isCertain) = (lane.Request, IsCertain(lane));
        // A guess without credit costs next to nothing, and shows when streaming begins to pay.
        if (!isAhead && !(_givesCredit && room > 0 && request.Continuation == 0 && MayGuess(lane) && (isCertain || Pays(lane, 1 - MinChance))))
            return;
        (request.Continuation, request.Sampling.IsCertain) = (1, isCertain);
        if (!_givesCredit || !Streams(lane))
            return;
        var decode = lane.Pace.Parts.Decode + 1e-9;
        var tokens = isCertain ? (2 * _way + SlackSeconds) / decode
            : Math.Min(2 * _way / decode + SlackTokens, Math.Log(MinChance) / Math.Log(ChanceOf(lane)));
        request.Credit = Math.Clamp(Math.Min(lane.Peer.Card.MaxCredit - request.Drafts, room), 0, (int)Math.Clamp(tokens, MinCredit, StepLimits.Credit));
    }

    /// <summary>Whether it gets credit, unless drafts are better.</summary>
    public bool Streams(Lane lane) => MayGuess(lane) && (IsCertain(lane) || Pays(lane, ChanceOf(lane)));

    /// <summary>A recurrent model that cannot take a guess back would read the whole answer again.</summary>
    private bool MayGuess(Lane lane) => !isPaced && routing.Options.CoupledDrafts && lane.Peer is { Channel.Streams: true, Card.MaxCredit: > 0 }
        && (lane.TakesBack || IsCertain(lane));

    private bool IsCertain(Lane lane) => _isAlone && lane.Translation is null && sampling.IsKnownTo(lane.Peer)
        && _corrections <= (lane.Peer.Card.IsRecurrent ? 0 : FirstCorrections + text.Answered / TokensPerCorrection);

    /// <summary>A right guess saves the way. A wrong one also delays the replica's other sessions, by the rows that it adds to their batches.</summary>
    private bool Pays(Lane lane, double chance)
    {
        var (way, decode, others) = (RoundCosts.WayOf(lane, _voters), lane.Pace.Parts.Decode, RoundCosts.OthersAt(lane));
        var decodes = WaitCost + (way < RoundCosts.LocalWay ? LocalCost : 0) + (lane.Peer.Card.IsRecurrent ? RecurrentCost : 0);
        var crowd = others > 0 ? others * lane.Pace.Costs.SharedRow() * (way + decode) : 0;
        return chance * way > (1 - chance) * (decodes * decode + crowd);
    }
}
