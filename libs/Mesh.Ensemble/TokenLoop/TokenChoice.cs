using Mesh.Contracts.Steps;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// From the answers of a round to its tokens. The round goes on while every voter has verified the token that is drawn as a draft, and no other expert
/// would be asked. So the text is, token by token, the one that plain steps would have made.
/// </summary>
internal sealed class TokenChoice(LanePool buffers, GenerationRequest request, SessionRouting routing, SessionText text, Evidence evidence, ulong seed)
    : IDisposable
{
    private Sampler _sampler = new(request.Sampling, request.Prompt.Span, seed, request.Constraint, request.Vocabulary);
    private readonly TokenValues? _biases = BiasesOf(request.Sampling);
    private readonly List<Lane> _voters = [];
    private readonly SparseDistribution[] _distributions = new SparseDistribution[EnsembleOptions.MaxK];
    private Mixture? _mixture;
    private KeptAnswers? _kept;
    private bool _isPromptSettled;
    private int _epoch = -1;
    private ulong _key;

    /// <summary>Of the newest tokens, so many can be drawn again.</summary>
    public int Repeatable => _kept?.Count ?? 0;

    public Sampler Sampler => _sampler;

    /// <summary>Of the noise that tokens are drawn with.</summary>
    public ulong Key(int epoch) => epoch == _epoch ? _key : _key = _sampler.Key(_epoch = epoch);

    /// <summary>Has an expert tell the true probabilities of the tokens that the biases bring into play.</summary>
    public void ShareBiases(StepRequest step)
    {
        if (_biases is not null)
            step.Biases.CopyFrom(_biases);
    }

    /// <summary>Adds the round's tokens to the text and to <paramref name="events"/>.</summary>
    public void Run(Roster roster, Selection selection, Drafting drafting, List<TokenEvent> events, TimeSpan elapsed)
    {
        var (lanes, mixture) = (roster.Lanes, _mixture ??= buffers.RentMixture(roster.VocabularySize));
        mixture.Resize(roster.VocabularySize);
        if (!_isPromptSettled)
            evidence.SettlePrompt(lanes);
        _isPromptSettled = true;
        FinishReason finish;
        do
        {
            Vote(lanes, mixture);
            var token = _sampler.Draw(Key(text.Epoch), text.Count);
            var trace = request.Trace ? TraceWriter.Write(roster, token, events.Count == 0 ? elapsed : TimeSpan.Zero, drafting.IsOn, routing.Snapshot) : null;
            var logProbability = mixture.LogProbability(token);
            finish = Add(token, logProbability);
            evidence.OnDrawn(lanes);
            drafting.OnDrawn(lanes, isLast: finish != FinishReason.None);
            var top = request.TopLogProbabilities > 0 ? TraceWriter.Top(mixture, request.TopLogProbabilities) : null;
            events.Add(new(token, logProbability, finish, top, trace));
        }
        while (finish == FinishReason.None && GoOn(lanes, selection));
        EnsembleMetrics.OnRound(elapsed, events.Count);
    }

    /// <summary>Draws tokens again without the experts that were disowned, as long as each is the one that the text has.</summary>
    /// <param name="from">The first, in the answer: no older than <see cref="Repeatable"/> allows. Where that is 0 no token is the same.</param>
    /// <returns>The first that would have been another, or the answer's length. The text has to end there now, for the next token is drawn from there.</returns>
    public int Repeat(List<Lane> lanes, int from)
    {
        _sampler = new(request.Sampling, request.Prompt.Span, _sampler.Seed, request.Constraint, request.Vocabulary);
        var index = 0;
        for (; index < text.Answered && (index < from || (Repeatable > 0 && IsSame(lanes, _kept!.FromEnd(text.Answered - index), text.Answer(index)))); index++)
            _sampler.Accept(text.Answer(index));
        _kept?.Drop(text.Answered - index);
        return index;
    }

    public void Dispose()
    {
        if (_kept is not null)
            buffers.Return(_kept);
        if (_mixture is not null)
            buffers.Return(_mixture);
    }

    private static bool GoOn(List<Lane> lanes, Selection selection)
    {
        if (lanes.Exists(static lane => lane is { IsVoter: true, HasAnswered: true, HasNext: false }) || !selection.GoesOn(lanes))
            return false;
        foreach (var lane in lanes)
            if (lane is { IsVoter: true, HasAnswered: true })
                lane.GoOn(lane.Round);
        return true;
    }

    /// <summary>Those beyond the limit still count in the sampler.</summary>
    private static TokenValues? BiasesOf(SamplingOptions sampling)
    {
        if (sampling.LogitBias is not { } given)
            return null;
        var biases = new TokenValues();
        foreach (var (token, bias) in given.Where(bias => bias is { Key: >= 0 and < StepLimits.Vocabulary, Value: < 0f or > 0f }).Take(StepLimits.Biases).OrderBy(bias => bias.Key))
            biases.Set(token, Math.Min(bias, StepLimits.Bias));
        return biases;
    }

    /// <summary>The best K of those that answered, weighted by what the text has shown so far, the drafts accepted in this round included.</summary>
    private void Vote(List<Lane> lanes, Mixture mixture)
    {
        _voters.Clear();
        Span<double> scores = stackalloc double[EnsembleOptions.MaxK + 1];
        foreach (var lane in lanes)
        {
            lane.Weigh(0);
            if (text.Answered == 0 && routing.Gate.AskedShare is not null && lane is { IsVoter: false, Admission: Admission.Listed })
                request.Observer?.OnFirstScore(lane.Peer.Id, routing.Gate.Score(lane.Number));
            if (!lane.HasAnswered)
                continue;
            evidence.Observe(lane);
            if (!lane.IsVoter)
                continue;
            var score = routing.Gate.Score(lane.Number);
            Insert(lane, score, scores);
            if (text.Answered == 0)
                request.Observer?.OnFirstScore(lane.Peer.Id, score);
        }
        for (var i = 0; i < _voters.Count; i++)
            _distributions[i] = _voters[i].Distribution;
        Span<float> weights = stackalloc float[_voters.Count];
        Mix(scores[.._voters.Count], weights, mixture, routing.Options.Mix);
        Keep(lanes, scores);
        if (lanes.Count > 1 && routing.Options.K > 1 && request.Observer is { } observer)
            Agreement.Tell(observer, lanes, mixture);
        for (var i = 0; i < _voters.Count; i++)
        {
            _voters[i].Weigh(weights[i], text.Answered);
            EnsembleMetrics.OnWeight(_voters[i].Peer.Id, weights[i]);
            _voters[i].Span?.OnVote(weights[i]);
        }
    }

    /// <summary>From the voters' scores and distributions to what the next token is drawn from.</summary>
    private void Mix(ReadOnlySpan<double> scores, Span<float> weights, Mixture mixture, MixMode mode)
    {
        Softmax.Weights(scores, weights);
        Cap(weights);
        mixture.Mix(_distributions.AsSpan(0, _voters.Count), weights, mode);
        _sampler.Prepare(mixture);
    }

    /// <summary>Keeps the votes where somebody can be disowned and tokens can be taken back.</summary>
    private void Keep(List<Lane> lanes, ReadOnlySpan<double> scores)
    {
        if (_kept is null && (request is { Hold: 0, TakesBack: false } || lanes.TrueForAll(static lane => lane.Peer.Standing.IsOwn)))
            return;
        var step = (_kept ??= buffers.RentKept()).Add();
        step.Begin(text.Epoch, text.Count, routing.Options.Mix);
        for (var i = 0; i < _voters.Count; i++)
            step.Add(_voters[i].Number, scores[i], _distributions[i]);
    }

    /// <summary>Whether the others alone would have brought about the same token.</summary>
    private bool IsSame(List<Lane> lanes, KeptStep step, int token)
    {
        _voters.Clear();
        Span<double> scores = stackalloc double[EnsembleOptions.MaxK];
        foreach (var vote in step.Votes)
            if (!routing.HasDisowned(lanes[vote.Expert]))
            {
                (scores[_voters.Count], _distributions[_voters.Count]) = (vote.Score, vote.Distribution);
                _voters.Add(lanes[vote.Expert]);
            }
        if (_voters.Count == step.Votes.Length || _voters.Count == 0)
            return _voters.Count > 0;
        Mix(scores[.._voters.Count], stackalloc float[_voters.Count], _mixture!, step.Mix);
        return _sampler.Draw(Key(step.Epoch), step.Position) == token;
    }

    /// <summary>What an expert has beyond <see cref="Experts.ExpertStanding.MostWeight"/> goes to those that have proven most; where all are alike there is nobody to give it to.</summary>
    private void Cap(Span<float> weights)
    {
        var (most, known, excess) = (0f, 0f, 0f);
        foreach (var lane in _voters)
            most = Math.Max(most, routing.ProvenOf(lane.Peer));
        for (var i = 0; i < weights.Length; i++)
        {
            var proven = routing.ProvenOf(_voters[i].Peer);
            if (proven >= most)
                known += weights[i];
            else if (Experts.ExpertStanding.MostWeightAt(proven) is var cap && weights[i] > cap)
                (excess, weights[i]) = (excess + weights[i] - cap, cap);
        }
        if (excess == 0 || known == 0)
            return;
        for (var i = 0; i < weights.Length; i++)
            if (routing.ProvenOf(_voters[i].Peer) >= most)
                weights[i] *= 1 + excess / known;
    }

    /// <param name="scores">Of the voters, best first.</param>
    private void Insert(Lane lane, double score, Span<double> scores)
    {
        var index = _voters.Count;
        while (index > 0 && (scores[index - 1] < score || (scores[index - 1] == score && _voters[index - 1].Precedence > lane.Precedence)))
            index--;
        if (index >= routing.Options.K)
            return;
        scores[index.._voters.Count].CopyTo(scores[(index + 1)..]);
        scores[index] = score;
        _voters.Insert(index, lane);
        if (_voters.Count > routing.Options.K)
            _voters.RemoveAt(routing.Options.K);
    }

    /// <summary>Makes a token part of the text, for the gate and the sampler too.</summary>
    public FinishReason Add(int token, float logProbability)
    {
        routing.Gate.Advance(token);
        text.Append(token, logProbability);
        _sampler.Accept(token);
        if (request.EndTokens.Contains(token))
            return FinishReason.Stop;
        return text.Answered >= request.MaxTokens || (text.Count > text.Window && (routing.Options.SlideAnchor is null || text.ImagesEnd > 0))
            ? FinishReason.Length
            : FinishReason.None;
    }
}

/// <summary>What a request asked to see of a token. Allocates, so it is only called then.</summary>
internal static class TraceWriter
{
    public static TokenTrace Write(Roster roster, int token, TimeSpan elapsed, bool mayDraft, RoutingSnapshot routing)
    {
        var votes = new List<ExpertVote>(roster.Lanes.Count);
        foreach (var lane in roster.Lanes)
        {
            if (!lane.IsVoter)
                continue;
            var chance = lane.HasAnswered ? lane.Distribution.Find(token) : null;
            var dropped = lane.HasAnswered ? lane.Weight > 0 ? null : DropReason.Surplus : lane.Dropped ?? DropReason.Late;
            var milliseconds = lane.HasAnswered ? lane.Step.Elapsed.TotalMilliseconds : elapsed.TotalMilliseconds;
            votes.Add(new(roster.NameOf(lane), lane.Weight, chance, milliseconds, lane.HasAnswered ? lane.Reply.WireBytes : 0, dropped) { Replica = lane.Peer.Replica });
        }
        votes.Sort(static (a, b) => b.Weight.CompareTo(a.Weight));
        var mode = !mayDraft ? "plain" : roster.Lanes.Exists(static lane => lane is { IsVoter: true, Request.Drafts: > 0 }) ? "speculative" : "plain: no draft";
        return new(elapsed.TotalMilliseconds, votes, mode, routing);
    }

    public static TokenChance[] Top(Mixture mixture, int count)
    {
        var top = new TokenChance[Math.Min(count, mixture.TopCount)];
        var filled = 0;
        for (var i = 0; i < mixture.TopCount; i++)
        {
            var chance = new TokenChance(mixture.Ids[i], mixture.LogProbabilities[i]);
            var index = filled;
            while (index > 0 && (top[index - 1].LogProbability < chance.LogProbability
                || (top[index - 1].LogProbability == chance.LogProbability && top[index - 1].Token > chance.Token)))
                index--;
            if (index == top.Length)
                continue;
            filled = Math.Min(filled + 1, top.Length);
            top.AsSpan(index, filled - index - 1).CopyTo(top.AsSpan(index + 1));
            top[index] = chance;
        }
        return top;
    }
}
