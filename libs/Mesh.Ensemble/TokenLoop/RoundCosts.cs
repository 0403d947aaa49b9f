using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>What drafts add to the next round, as shares of a round without any, and so how many of them pay.</summary>
internal sealed class RoundCosts
{
    /// <summary>Drafts must promise this many times the tokens a second.</summary>
    private const double MinGain = 1.03;

    /// <summary>Seconds that a step to an expert on this machine takes at most.</summary>
    public const double LocalWay = 0.003;

    /// <summary>By the number of drafts.</summary>
    private readonly double[] _batches = new double[StepLimits.Drafts + 1], _rereading = new double[StepLimits.Drafts + 1];

    /// <summary>The tokens that a round's time brings without drafts, and the time that it takes to leave a stream and come back.</summary>
    private double _plainRate = 1, _change;

    private double _decode;
    private int _voters = 1;

    /// <param name="perDraft">What each draft adds until <see cref="Measure"/>.</param>
    public RoundCosts(double perDraft = 0)
    {
        for (var drafts = 0; drafts < _batches.Length; drafts++)
            _batches[drafts] = drafts * perDraft;
    }

    /// <summary>A round waits for all its voters, so the highest cost counts.</summary>
    /// <param name="streamed">The time of a token without drafts, as a share of a round's: below 1 where the voters would stream.</param>
    /// <param name="isAhead">They do so now.</param>
    public void Measure(List<Lane> voters, double streamed = 1, bool isAhead = false)
    {
        (_plainRate, _change) = (1 / (streamed + 1e-9), isAhead ? 1 - streamed : 0);
        (_voters, _decode) = (Math.Max(1, voters.Count), 0);
        Array.Clear(_batches);
        Array.Clear(_rereading);
        Span<double> batches = stackalloc double[_batches.Length];
        foreach (var lane in voters)
        {
            var (share, others) = (DecodeShare(lane), OthersAt(lane));
            lane.Pace.Costs.Batches(batches);
            var sharedRow = others > 0 ? lane.Pace.Costs.SharedRow() : 0;
            _decode = Math.Max(_decode, share * (1 + others));
            for (var drafts = 1; drafts < batches.Length; drafts++)
            {
                // Sessions at one expert share its batches. So no length is special, and a draft weighs more the more they are.
                var each = share * (others > 0 ? sharedRow : batches[drafts] / drafts);
                _batches[drafts] = Math.Max(_batches[drafts], drafts * Shared(each, others));
                _rereading[drafts] = Math.Max(_rereading[drafts], lane.Pace.Costs.Rereading(others > 0 ? StepLimits.Drafts : drafts));
            }
        }
    }

    /// <summary>
    /// Seconds. Unless it leads to a joined machine, a short way is mostly the time that the other voters take the cores. Neither drafts nor streams save that.
    /// </summary>
    public static double WayOf(Lane lane, int voters) => lane.Peer.Card.IsJoined ? lane.Pace.UsualWay
        : Math.Max(lane.Pace.UsualWay / voters, lane.Pace.UsualWay - (voters - 1) * LocalWay);

    public static int OthersAt(Lane lane) => Math.Max(lane.Peer.Load.Outstanding, lane.Peer.Load.AllSessions - 1);

    /// <summary>Of one decode.</summary>
    public double DecodeShare(Lane lane) => 1 / (1 + WayOf(lane, _voters) / (lane.Pace.Parts.Decode + 1e-9));

    /// <summary>Of one more token of continuation. A draft model works for one session at a time, while all the others wait.</summary>
    public double Drafting(Lane lane) => lane.Pace.Costs.Drafting * DecodeShare(lane) * (1 + OthersAt(lane));

    /// <summary>What so many drafts add to the round.</summary>
    public double Of(int drafts) => _batches[drafts];

    /// <summary>The number of drafts that promises the most tokens a second; 0 where none pays.</summary>
    /// <param name="chances">That each draft is right if those before it are.</param>
    /// <param name="drafting">What it takes to make each.</param>
    public int BestCount(ReadOnlySpan<double> chances, double drafting = 0)
    {
        var (best, bestRate, tokens, allRight, reread) = (0, MinGain * _plainRate, 1.0, 1.0, 0.0);
        for (var drafts = 1; drafts <= chances.Length; drafts++)
        {
            reread += allRight * (1 - chances[drafts - 1]) * (_decode + _batches[drafts - 1]);
            tokens += allRight *= chances[drafts - 1];
            var cost = 1 + _change + _batches[drafts] + drafts * drafting + _rereading[drafts] * reread;
            if (tokens / cost > bestRate)
                (best, bestRate) = (drafts, tokens / cost);
        }
        return best;
    }

    /// <summary>Once the others' rows take as long as a decode, arithmetic bounds the batch, and a draft costs a whole token.</summary>
    private static double Shared(double row, int others) =>
        row < 1 ? Math.Max(Math.Min(1, row * others), row / (row + (1 - row) / (1 + others))) : row;
}
