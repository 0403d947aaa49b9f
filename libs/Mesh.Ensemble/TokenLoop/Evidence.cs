using Mesh.Ensemble.Gating;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Brings to the gate how well the experts foresaw the text, each token of each expert once. For a token that an expert voted on, that is what its
/// distribution gave it, so a voter never has to go back for a score. Other tokens it scores afterwards.
/// Of an untrusted expert, only what others bear out counts (<see cref="Corroboration"/>).
/// </summary>
internal sealed class Evidence(SessionRouting routing, SessionText text, IGenerationObserver? observer)
{
    private readonly Corroboration _corroboration = new();
    private double[] _sums = [];
    private int[] _counts = [];

    /// <inheritdoc cref="IGenerationObserver.WantsPromptScores"/>
    public bool IsPromptWatched => observer is { WantsPromptScores: true };

    /// <summary>How many of the last <paramref name="tokens"/> appended tokens a lane shall be asked to score.</summary>
    public int Wanted(Lane lane, int tokens, int drafts)
    {
        if (routing.Gate.Memory == 0 || routing.Gate.AskedShare is not null)
            return 0;
        var from = From(lane);
        while (from < text.Count && lane.Foresight.Foretold(NumberOf(from)) is not null)
            from++;
        return from >= text.Count ? 0 : Math.Min(text.Count + drafts - from, tokens);
    }

    /// <summary>The prompt's mixture, in the first round: nobody mixed those tokens, so it is the log of the experts' mean probability.</summary>
    public void SettlePrompt(List<Lane> lanes)
    {
        var window = Math.Min(routing.Gate.Memory, text.Count - text.SharedFrom);
        if (window == 0 || routing.Gate.AskedShare is not null)
            return;
        if (_sums.Length < window)
            (_sums, _counts) = (new double[window], new int[window]);
        Array.Clear(_sums);
        Array.Clear(_counts);
        var start = text.Count - window;
        // Twice: how far a score counts depends on everybody's.
        foreach (var isCounting in (ReadOnlySpan<bool>)[false, true])
            foreach (var lane in lanes)
            {
                if (!lane.HasAnswered)
                    continue;
                var scores = lane.Reply.Scores;
                var first = lane.Request.Position + lane.Request.TokenCount - scores.Length;
                for (var i = 0; i < scores.Length; i++)
                {
                    var index = first + i - start;
                    if (index < 0 || index >= window)
                        continue;
                    if (!isCounting)
                    {
                        _corroboration.Add(NumberOf(first + i), lane.Number, scores[i], lane.Peer.Standing.IsOwn);
                        continue;
                    }
                    _sums[index] += Math.Exp(Math.Max(Counted(lane, first + i, scores[i]), -700));
                    _counts[index]++;
                }
            }
        var (sum, known) = (0.0, 0);
        for (var i = 0; i < window; i++)
        {
            if (_counts[i] == 0)
                continue;
            var log = Math.Log(_sums[i] / _counts[i]);
            text.SetMixture(start + i, (float)log);
            (sum, known) = (sum + log, known + 1);
        }
        observer?.OnPrompt(sum, known);
    }

    /// <summary>The score a lane can reach at most: nobody gives a token more than all of the probability, so it gains no more than what the mixture left.</summary>
    public double Ceiling(Lane lane)
    {
        var score = routing.Gate.Score(lane.Number);
        for (var position = From(lane); position < text.Count; position++)
        {
            var mixture = text.Mixture(position);
            if (float.IsNaN(mixture))
                return double.PositiveInfinity;
            score += routing.Gate.Gain(text.Count - 1 - position, -mixture);
        }
        return score;
    }

    /// <summary>Counts the tokens of the text that the lane's last answer has read, unless they were counted before.</summary>
    public void Observe(Lane lane)
    {
        if (!lane.KnowsWindow)
            return;
        var request = lane.Request;
        var scores = lane.Reply.Scores;
        var agreed = text.AgreesUpTo(request.Position, request.Tokens);
        var first = request.Position + request.TokenCount - scores.Length;
        for (var position = Math.Max(Math.Min(first, text.Count - routing.Gate.Memory), lane.Foresight.CountedTo); position < agreed; position++)
        {
            var mixture = text.Mixture(position);
            var score = lane.Foresight.Foretold(NumberOf(position)) ?? (position >= first ? scores[position - first] : null);
            if (!float.IsFinite(mixture) || score is null)
                continue;
            var (age, advantage) = (text.Count - 1 - position, Counted(lane, position, score.Value) - mixture);
            routing.Gate.Observe(lane.Number, age, advantage);
            lane.Foresight.Add(text.Appended - age, advantage);
        }
        lane.Foresight.CountTo(agreed);
    }

    /// <summary>The newest token was drawn: remembers what the voters had given to it. It counts when they next answer.</summary>
    public void OnDrawn(List<Lane> lanes)
    {
        // One that answers alone is the mixture: there is nobody to foresee the text better than.
        if (routing.Gate.Memory == 0 || (routing.Gate.AskedShare is null ? lanes.Count : Voters(lanes)) < 2)
            return;
        foreach (var lane in lanes)
        {
            if (lane is not { IsVoter: true, HasAnswered: true })
                continue;
            var score = Foretold(lane);
            _corroboration.Add(text.Appended, lane.Number, score, lane.Peer.Standing.IsOwn);
            lane.Foresight.Foretell(text.Appended, score);
        }
    }

    /// <summary>As <see cref="Mixture"/> reads it, but for the little that listed and tail mass may be off from 1.</summary>
    private float Foretold(Lane lane)
    {
        var distribution = lane.Distribution;
        return distribution.Find(text.Last)
            ?? MathF.Log(Math.Max(distribution.Tail, Mixture.LeastTail) / Math.Max(1, lane.Peer.Card.VocabularySize - distribution.Count));
    }

    /// <summary>The text was cut.</summary>
    public void OnCut() => _corroboration.Forget(text.Appended);

    /// <summary>What counts of an expert's score. Where it voted on the token, it was bound to the score before it knew the token.</summary>
    private float Counted(Lane lane, int position, float score)
    {
        if (lane.Peer.Standing.IsOwn)
            return score;
        var token = NumberOf(position);
        return _corroboration.Counted(token, lane.Number, score, isBound: lane.Foresight.Foretold(token) is not null);
    }

    private long NumberOf(int position) => text.Appended - (text.Count - 1 - position);

    /// <summary>The first position of which the lane's score would be news: what the experts read otherwise says nothing of who foresees the text.</summary>
    private int From(Lane lane)
    {
        var least = Math.Max(text.SharedFrom, Math.Max(lane.Foresight.CountedTo, text.Count - routing.Gate.Memory));
        if (routing.Gate.AskedShare is null)
            return least;
        // Where few are asked, only tokens that the lane voted on are evidence. An adapter that was trained on answers has no opinion of a prompt,
        // and one that takes over would be blamed for its predecessor's words, and fall behind all who were never asked.
        var from = text.Count;
        while (from > least && lane.Foresight.Foretold(NumberOf(from - 1)) is not null)
            from--;
        return from;
    }

    private static int Voters(List<Lane> lanes)
    {
        var count = 0;
        foreach (var lane in lanes)
            count += lane is { IsVoter: true, HasAnswered: true } ? 1 : 0;
        return count;
    }
}

/// <summary>By how much one expert foresaw the text's newest tokens better than the mixture, in nats: also for a gate that takes the place of another.</summary>
internal sealed class Foresight
{
    private readonly (long Token, float Advantage)[] _newest = new (long, float)[EvidenceGate.MostMemory + KeptAnswers.MostSteps];   // after a cut all of the memory is there
    private readonly (long Token, float Score)[] _foretold = new (long, float)[EvidenceGate.MostMemory];

    /// <summary>Positions below this one have been counted.</summary>
    public int CountedTo { get; private set; }

    /// <summary>Of all tokens since <see cref="Clear"/>, and of how many.</summary>
    public double Sum { get; private set; }
    public int Count { get; private set; }

    /// <param name="token">Its number in the session, from 1.</param>
    public void Add(long token, double advantage)
    {
        _newest[token % _newest.Length] = (token, (float)advantage);
        Sum += Math.Clamp(advantage, -EvidenceGate.MostAdvantage, EvidenceGate.MostAdvantage);
        Count++;
    }

    /// <summary>What it had given to a token when that was drawn.</summary>
    public void Foretell(long token, float score) => _foretold[token % _foretold.Length] = (token, score);

    /// <summary>Null: it had no part in drawing it.</summary>
    public float? Foretold(long token) => _foretold[token % _foretold.Length] is var (number, score) && number == token ? score : null;

    public void CountTo(int position) => CountedTo = Math.Max(CountedTo, position);

    /// <summary>Positions from this one on name other tokens now.</summary>
    public void Forget(int position) => CountedTo = Math.Min(CountedTo, position);

    /// <summary>The text was cut: what was said of the tokens after this one counts no more.</summary>
    /// <param name="last">Number of the session's newest token.</param>
    /// <param name="position">Those before it have been counted, or never will be.</param>
    public void Cut(long last, int position)
    {
        foreach (ref var at in _newest.AsSpan())
            if (at.Token > last)
            {
                Sum -= Math.Clamp(at.Advantage, -EvidenceGate.MostAdvantage, EvidenceGate.MostAdvantage);
                Count--;
                at = default;
            }
        foreach (ref var at in _foretold.AsSpan())
            if (at.Token > last)
                at = default;
        CountedTo = position;
    }

    /// <param name="last">Number of the session's newest token.</param>
    public void Repeat(IGate gate, int expert, long last)
    {
        for (var token = Math.Max(1, last - gate.Memory + 1); token <= last; token++)
            if (_newest[token % _newest.Length] is var (number, advantage) && number == token)
                gate.Observe(expert, (int)(last - token), advantage);
    }

    public void Clear()
    {
        Array.Clear(_newest);
        Array.Clear(_foretold);
        (CountedTo, Sum, Count) = (0, 0, 0);
    }
}
