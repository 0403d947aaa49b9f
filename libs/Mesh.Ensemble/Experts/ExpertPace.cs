using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Experts;

/// <summary>
/// How long an expert takes, learned from its answers: the way there and back, one decode, and one more token of a prompt. Shared by all sessions.
/// Begins with what the expert guessed at load.
/// </summary>
public sealed class ExpertPace(ModelCard card)
{
    private const int Prompt = 8;

    /// <summary>The most seconds that are believed of a step that nobody waited for.</summary>
    private const double MaxAhead = 10;

    /// <summary>What each further session adds to a decode, as a share of it: until that is measured, on a GPU, and where nothing is batched.</summary>
    private const double UsualSharing = 0.5, MinSharing = 0.05, MaxSharing = 1.5;

    /// <summary>A replica that was slow once is not measured again while others are preferred. So after this long without work, its first guess begins to count again.</summary>
    internal static readonly TimeSpan Stale = TimeSpan.FromMinutes(2);

    private readonly double _guess = card.TokensPerSecond > 0 ? 1 / card.TokensPerSecond : 0.1;
    private readonly Lock _gate = new();
    private Average _way = new(0.001);
    private Average _decode = new(card.TokensPerSecond > 0 ? 1 / card.TokensPerSecond : 0.1);
    private Average _promptToken = new(card.PromptTokensPerSecond > 0 ? 1 / card.PromptTokensPerSecond : 0.01);

    /// <summary>A decode without other sessions, one with them, and how many they were.</summary>
    private Average _alone, _crowded, _crowd;
    private double _usualWay = -1, _lastWay;
    private (float, bool) _drafter = (card.DraftCost, card.IsRecurrent);

    internal DraftCosts Costs { get; private set; } = new(card);

    /// <summary>Seconds on the way as a rule. It follows a short way at once and a long one slowly, so that a pause of this process does not look like distance.</summary>
    public double UsualWay => Math.Max(0, Volatile.Read(ref _usualWay));

    /// <summary>The same, or those of the last step if they were more.</summary>
    public double LongWay => Math.Max(UsualWay, Volatile.Read(ref _lastWay));

    /// <summary>Seconds of one round that are spent on the way, and on one decode.</summary>
    public (double Way, double Decode) Parts
    {
        get
        {
            lock (_gate)
                return (_way.Value, _decode.Value);
        }
    }

    /// <summary>
    /// Time of a step that appends <paramref name="tokens"/> and continues for <paramref name="continuation"/> tokens. The first of a continuation is free.
    /// </summary>
    public TimeSpan Expected(int tokens, int continuation = 0)
    {
        lock (_gate)
            return TimeSpan.FromSeconds(Math.Min(3600, _way.Value + Math.Max(1, continuation) * _decode.Value + (tokens - 1) * _promptToken.Value));
    }

    /// <summary>Seconds of a decode for one session alone, what each other session adds to it, and seconds for a token of a prompt.</summary>
    /// <param name="idle">How long it has not been measured.</param>
    public (double Token, double PerSession, double PromptToken) TimesAfter(TimeSpan idle)
    {
        lock (_gate)
        {
            var token = _alone.IsKnown ? _alone.Value : _crowded.IsKnown ? _crowded.Value / (1 + UsualSharing * _crowd.Value) : _guess;
            var sharing = _crowded.IsKnown && token > 0 ? Math.Clamp((_crowded.Value / token - 1) / _crowd.Value, MinSharing, MaxSharing) : UsualSharing;
            token += Math.Clamp(idle / Stale - 1, 0, 1) * Math.Min(0, _guess - token);
            return (token, token * sharing, _promptToken.Value);
        }
    }

    /// <summary>A replica may be loaded again with another draft model.</summary>
    internal ExpertPace For(ModelCard current)
    {
        lock (_gate)
            if (_drafter != (current.DraftCost, current.IsRecurrent))
                (_drafter, Costs) = ((current.DraftCost, current.IsRecurrent), new(current));
        return this;
    }

    /// <summary>A step was answered.</summary>
    /// <param name="compute">What the expert says it spent; never believed beyond <paramref name="elapsed"/>.</param>
    /// <param name="wasAlone">No other session had a step at this expert.</param>
    /// <param name="others">The replica's other sessions, of all routers.</param>
    internal void Record(StepShape step, TimeSpan elapsed, TimeSpan compute, bool wasAlone, int others)
    {
        var total = Math.Max(0, elapsed.TotalSeconds);
        var work = Math.Clamp(compute.TotalSeconds, 0, step.WasAhead ? MaxAhead : total);
        lock (_gate)
        {
            if (!step.WasAhead)
                RecordWay(total - work, step.BeginsStream);
            if (step.Tokens - step.Drafts > Prompt)
            {
                var drafting = Math.Max(0, step.Continuation - 1) * Costs.Drafting;
                _promptToken.Add(Math.Max(work / 2, work - (1 + drafting) * _decode.Value) / (step.Tokens - 1));
                Costs.OnPrompt();
                return;
            }
            // Of further tokens that are no drafts, some were cached and the others need no logits.
            var decodes = Costs.Learn(step, wasAlone && others <= 0 && !step.CatchesUp && step.Tokens - step.Drafts <= 2 ? work : 0);
            var decode = Math.Min(_decode.Value, Costs.DecodeSeconds);
            var round = _usualWay + decode + 1e-9;
            if (step.CatchesUp)
            {
                Costs.Charge(Math.Max(0, work - decode) / round);
                return;
            }
            if (step.Drafts > 0 || step.Continuation > 1 || step.Rejection.Drafts > 0)
                Costs.Charge((decodes - 1) * decode / round);
            RecordDecode(work / decodes, others);
        }
    }

    /// <param name="isRare">Few steps measure it, so two long ways in a row are believed.</param>
    private void RecordWay(double way, bool isRare)
    {
        _way.Add(way);
        var usual = _usualWay < 0 ? way
            : way < _usualWay ? (_usualWay + way) / 2 : _usualWay + (Math.Min(way, 4 * _usualWay + 0.001) - _usualWay) / 8;
        (_usualWay, _lastWay) = (isRare ? Math.Max(usual, Math.Min(way, _lastWay)) : usual, way);
    }

    private void RecordDecode(double seconds, int others)
    {
        _decode.Add(seconds);
        if (others <= 0)
        {
            _alone.Add(seconds);
            return;
        }
        _crowded.Add(seconds);
        _crowd.Add(others);
    }

    /// <summary>The first few values count more, and the first takes the place of the guess.</summary>
    private struct Average(double value)
    {
        private int _count;
        public double Value = value;

        public readonly bool IsKnown => _count > 0;

        public void Add(double value) => Value += (value - Value) * Math.Max(0.1, 1.0 / ++_count);
    }
}
