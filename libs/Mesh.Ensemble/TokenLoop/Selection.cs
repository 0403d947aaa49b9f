namespace Mesh.Ensemble.TokenLoop;

/// <summary>Who is asked for the next token: the best by score that are up to date are waited for; better ones that are far behind catch up meanwhile.</summary>
internal sealed class Selection(SessionRouting routing, SessionText text)
{
    /// <summary>A lane that lacks more tokens than this is not waited for.</summary>
    private const int NearlyThere = 32;

    private static readonly Comparison<Lane> ByRank = (a, b) => a.Rank != b.Rank ? b.Rank.CompareTo(a.Rank) : (a.Precedence, a.Number).CompareTo((b.Precedence, b.Number));

    private readonly List<Lane> _ranked = [];
    private readonly Shortlist _shortlist = new(routing);
    private int _sinceRefresh;

    /// <summary>Asked and waited for.</summary>
    public List<Lane> Voters { get; } = [];

    /// <summary>Asked and not waited for.</summary>
    public List<Lane> Others { get; } = [];

    /// <param name="isFirst">Everyone votes, so that each has evidence of the prompt, unless the gate knows whom to ask.</param>
    public void Select(List<Lane> lanes, bool isFirst)
    {
        Rank(lanes);
        Voters.Clear();
        Others.Clear();
        if (routing.Gate.AskedShare is { } share)
        {
            SelectFew(share);
            return;
        }
        if (isFirst)
        {
            Voters.AddRange(_ranked.Where(static lane => lane.Admission == Admission.Listed).Take(EnsembleOptions.MaxK));
            return;
        }
        var wanted = routing.Options.K + routing.Options.OverSelection;
        var (rank, places) = (0, wanted);
        foreach (var lane in _ranked)
        {
            if (lane.Admission != Admission.Listed)
                continue;
            if (places == 0)
                break;
            var isNear = IsNear(lane);
            if (isNear && lane.State != LaneState.Asked)
                Voters.Add(lane);
            else if (rank < wanted)
                Others.Add(lane);
            if (isNear)
                places--;
            rank++;
        }
        Refresh(lanes);
    }

    /// <summary>
    /// A draft was accepted. True: the same experts would be asked for the next token, and no others, so the round goes on.
    /// With over-selection, time decides who votes anyway.
    /// </summary>
    public bool GoesOn(List<Lane> lanes)
    {
        if (routing.Options.OverSelection > 0 || lanes.Count == 1)
            return true;
        if (IsCatchingUp(lanes) || (Refreshes(lanes) && _sinceRefresh + 1 >= routing.Options.RefreshInterval))
            return false;
        Rank(lanes);
        var share = routing.Gate.AskedShare;
        var (places, same) = (routing.Options.K, 0);
        foreach (var lane in share is null ? _ranked : _shortlist.Of(_ranked, share.Value, standsIn: false))
        {
            if (lane.Admission != Admission.Listed || places-- <= 0)
                continue;
            if (!Voters.Contains(lane))
                return false;
            same++;
        }
        if (same == Voters.Count && share is null)
            _sinceRefresh++;
        return same == Voters.Count;
    }

    /// <summary>Whether an expert is asked beside the round's voters, and will be awaited if it may matter.</summary>
    public bool IsCatchingUp(List<Lane> lanes) =>
        routing.Options.OverSelection == 0 && (Others.Count > 0 || lanes.Exists(static lane => lane.State == LaneState.Asked));

    /// <summary>Who takes over in a round whose voters have all failed; null where the gate does not know whom to ask.</summary>
    public List<Lane>? StandIns() => routing.Gate.AskedShare is { } share ? _shortlist.Of(_ranked, share, standsIn: true) : null;

    /// <summary>Whether it lacks so little of the text that it can be waited for.</summary>
    public bool IsNear(Lane lane) => routing.Options.Deterministic || lane.HasMoved || text.Count - lane.Held <= NearlyThere;

    /// <summary>They are waited for however far behind they are, for nobody else is up to date. A better one that has failed is tried again beside them.</summary>
    private void SelectFew(double share)
    {
        var chosen = _shortlist.Of(_ranked, share, standsIn: false);
        foreach (var lane in chosen)
            (lane.State == LaneState.Asked ? Others : Voters).Add(lane);
        foreach (var lane in _ranked)
            if (lane is { Admission: Admission.Listed, HasFailed: true } && (chosen.Count == 0 || lane.Rank >= chosen[^1].Rank))
                Others.Add(lane);
    }

    /// <summary>Best first; one that votes already keeps its place unless another is clearly better.</summary>
    private void Rank(List<Lane> lanes)
    {
        foreach (var lane in lanes)
            lane.Rate(routing.Gate.Score(lane.Number) + (lane.IsVoter ? routing.Options.Hysteresis : 0), routing.PriorOf(lane.Peer));
        _ranked.Clear();
        _ranked.AddRange(lanes);
        _ranked.Sort(ByRank);
    }

    private bool Refreshes(List<Lane> lanes) => routing.Gate.AskedShare is null && routing.Options.RefreshInterval > 0 && Voters.Count < lanes.Count;

    /// <summary>Now and then one that was not chosen is asked all the same, the longest unasked first.</summary>
    private void Refresh(List<Lane> lanes)
    {
        if (routing.Options.RefreshInterval == 0 || ++_sinceRefresh < routing.Options.RefreshInterval || Voters.Count + Others.Count >= lanes.Count)
            return;
        _sinceRefresh = 0;
        Lane? chosen = null;
        foreach (var lane in lanes)
            if (lane.Admission == Admission.Listed && !Voters.Contains(lane) && !Others.Contains(lane) && (chosen is null || lane.Round < chosen.Round))
                chosen = lane;
        if (chosen is not null)
            Others.Add(chosen);
    }
}
