using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.Experts;

/// <summary>
/// What drafts cost at one replica, in decodes of a single token: a batch of each length, a token of continuation, and a rejection.
/// Learned from its steps, and shared by all sessions.
/// </summary>
internal sealed class DraftCosts(ModelCard card)
{
    /// <summary>The parts of a step. All lengths share the first, so one measured length says something of the others.</summary>
    private const int PerDraft = 0, PerContinued = 1, ShortRejection = 2, LongRejection = 3, OwnLengths = 4;

    private const int Parts = OwnLengths + StepLimits.Drafts;

    /// <summary>So many drafts llama.cpp's snapshots of a recurrent state can take back.</summary>
    private const int SnapshotReach = 3;

    private const double MinCost = 0.01;

    /// <summary>In standard deviations.</summary>
    private const double MaxOptimism = 1.3, SharedPessimism = 0.5;

    /// <summary>Trials may take this share of the time, and what drafts have saved, up to so many rounds.</summary>
    private const double TrialShare = 0.015, MaxCredit = 6;

    /// <summary>In rounds. So much at most is lost to round trips when drafts stop paying.</summary>
    private const double MaxLead = 3;

    private const int MinPlainInterval = 8, MaxPlainInterval = 128;

    private readonly Lock _gate = new();
    private readonly CostFilter _filter = new(
    [
        card.Offload is { IsWhole: true } ? (0.1, 0.2) : (0.2, 0.1),
        // A small model takes longer than its size suggests.
        (Math.Min(1, 1.5 * card.DraftCost), 0.05 + card.DraftCost),
        card.DraftCost > 0 ? (0.2, 0.5) : (0.9, 0.2),
        (0.9, 0.2),
        // A length can lie far off the line where kernels take rows in groups, as ggml's do.
        .. Enumerable.Range(1, StepLimits.Drafts).Select(drafts => (0.0, Math.Max(0.3, 0.03 * drafts))),
    ]);

    private double _credit = 1, _lead;
    private int _untilPlain, _plainSteps, _plainInterval = MinPlainInterval;

    /// <summary>Of the continuations of its draft model, where it answers alone.</summary>
    public Acceptance Acceptance { get; } = new(chance: 0.7, tries: 3);

    /// <inheritdoc cref="CostFilter.Seconds"/>
    public double DecodeSeconds => _filter.Seconds;

    /// <summary>The time to spare for what may not pay, in rounds; below 0 after losses.</summary>
    public double Credit => _credit;

    /// <summary>What drafts have lately saved beyond the round trips that a stream would have spared, in rounds. Never below 0.</summary>
    public double LeadOverStream => _lead;

    /// <summary>Only a step without drafts shows what drafts save.</summary>
    public bool WantsPlainStep => _untilPlain <= 0;

    /// <summary>One more token of a continuation.</summary>
    public double Drafting => Math.Max(MinCost, _filter[PerContinued]);

    /// <summary>What a recurrent model pays for reading the accepted tokens again, as a share of their batch.</summary>
    public double Rereading(int drafts) => card.IsRecurrent ? Math.Max(0, _filter[RejectionOf(drafts)]) : 0;

    /// <summary>What each number of drafts adds to a batch. The more credit it has, the lower an uncertain cost counts.</summary>
    public void Batches(Span<double> costs)
    {
        lock (_gate)
            for (var drafts = 0; drafts < costs.Length; drafts++)
                costs[drafts] = Batch(drafts, deviations: -MaxOptimism * Math.Clamp(0.3 + _credit / MaxCredit, 0, 1));
    }

    /// <summary>What one more row adds to a batch of several sessions. Such batches teach nothing, so an uncertain cost counts higher.</summary>
    public double SharedRow()
    {
        lock (_gate)
            return Batch(StepLimits.Drafts, deviations: SharedPessimism) / StepLimits.Drafts;
    }

    public void AddLead(double rounds)
    {
        lock (_gate)
            _lead = Math.Clamp(_lead + rounds, 0, MaxLead);
    }

    /// <summary>It has voted on a token.</summary>
    /// <param name="savedRound">Behind a right draft.</param>
    public void OnToken(bool savedRound)
    {
        lock (_gate)
            _credit = Math.Clamp(_credit + (savedRound ? 1 : 0) + TrialShare, -MaxCredit, MaxCredit);
    }

    /// <summary>So many rounds were spent on drafts.</summary>
    public void Charge(double rounds)
    {
        lock (_gate)
            _credit -= rounds;
    }

    /// <summary>Another text begins, whose decodes take another time.</summary>
    public void OnPrompt()
    {
        lock (_gate)
            _filter.ExpectChange();
    }

    /// <param name="seconds">0 where the time says nothing of this step alone.</param>
    /// <returns>The decodes that such a step takes, at least 1.</returns>
    public double Learn(StepShape step, double seconds)
    {
        Span<double> amounts = stackalloc double[Parts];
        AddBatch(amounts, Math.Min(step.Tokens - 1, StepLimits.Drafts));
        amounts[PerContinued] = Math.Max(0, step.Continuation - 1);
        lock (_gate)
        {
            var rereads = card.IsRecurrent && step.Rejection.Drafts > 0;
            if (rereads)
                amounts[RejectionOf(step.Rejection.Drafts)] = 1 + Batch(step.Rejection.Accepted, deviations: 0);
            var isSurprise = seconds > 0 && _filter.Add(amounts, seconds);
            if (step.Drafts > 0 || step.Continuation > 1 || rereads)
                _untilPlain = Math.Max(0, _untilPlain - 1);
            else if (_plainSteps < CostFilter.FirstSteps - 1)
                _plainSteps++;
            else if (WantsPlainStep)
            {
                _untilPlain = isSurprise ? MinPlainInterval : _plainInterval;
                _plainInterval = Math.Min(MaxPlainInterval, 2 * _untilPlain);
            }
            return 1 + Math.Max(0, _filter.Estimate(amounts).Mean);
        }
    }

    private static int RejectionOf(int drafts) => drafts <= SnapshotReach ? ShortRejection : LongRejection;

    private static void AddBatch(Span<double> amounts, int drafts)
    {
        if (drafts > 0)
            (amounts[PerDraft], amounts[OwnLengths + drafts - 1]) = (drafts, 1);
    }

    private double Batch(int drafts, double deviations)
    {
        Span<double> amounts = stackalloc double[Parts];
        AddBatch(amounts, drafts);
        var (mean, deviation) = _filter.Estimate(amounts);
        return Math.Max(MinCost * drafts, mean + deviations * deviation);
    }
}
