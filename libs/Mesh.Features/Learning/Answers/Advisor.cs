using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Questions;
using Mesh.Platform.Keys;
using Mesh.Sampling;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;

namespace Mesh.Features.Learning.Answers;

/// <summary>Asks the learner before an answer, and keeps the decision after it.</summary>
public sealed class Advisor(Learners learners, Regressions regressions, DecisionLog decisions, Random random) : IRoutingFilter
{
    private long _answers, _changed;

    /// <summary>Answers since the router began, and those of them that another expert led than the gate alone would have chosen.</summary>
    public (long Answers, long Changed) Counts => (Interlocked.Read(ref _answers), Interlocked.Read(ref _changed));

    /// <summary>Why feedback has no say where sessions are answered so; null when it has.</summary>
    public static string? WhyIdle(LearningMethod method, SessionSnapshot routing) =>
        method == LearningMethod.Off ? "Learning is off."
        : routing.Phase.Effective == 0 ? "In phase 0, a single expert answers."
        : routing.Options.Gate == GateKind.Uniform ? "The gate is uniform."
        : routing.Options.Deterministic ? "The mesh is deterministic."
        : null;

    /// <summary>Gives the answer its guidance. Where feedback has no say that is neutral, and the decision is kept all the same: feedback on it counts later.</summary>
    public async ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        if (run.Plan is { Question: { } text, Settings: { Kind: not RequestKind.Background, Ensemble: null or { SkipsLearning: false } } settings })
        {
            var question = QuestionReader.Read(text, settings.Form.Tools is not null) with { State = StateSketch.Of(run.Routing.Current.Question?.State) };
            var guidance = await AdviseAsync(run, question, cancellationToken);
            if (!guidance.IsNeutral)
                run.AmendRouting(guidance.AddTo);
            if (settings is { Kind: RequestKind.User, Tier: not ServiceTier.Batch })
                run.AddObserver(new Observer(this, run.Plan.Request.Caller ?? UserIds.Local, guidance), guidance.Basis);
        }
    }

    private async ValueTask<Guidance> AdviseAsync(AnswerRun run, Question question, CancellationToken cancellationToken)
    {
        var (routing, prompt) = ((SessionSnapshot)run.Routing.Current, run.Plan.Prompts[0]);
        // A preview tries nothing out: every expert gets the bonus that is expected.
        var sampling = run.Plan.Settings.Kind == RequestKind.Preview ? null : run.Plan.Settings.Sampling;
        var peers = run.Writers.ToArray();
        var experts = Candidates(peers, routing, prompt);
        var method = learners.MethodOf(routing);
        if (WhyIdle(method, routing) is not null)
            method = LearningMethod.Off;
        var advice = method == LearningMethod.Off || experts.Length < 2
            ? null
            : await learners.AdviseAsync(routing, question, experts, cancellationToken);
        var lessons = regressions.LessonsOf(routing.Pool);
        var basis = advice is null ? "" : $"|{method},{routing.Version},{lessons.Count},{(lessons is [.., var last] ? last.At.UtcTicks : null)}";
        var (scores, beliefs) = (method == LearningMethod.Off ? null : routing.Question, advice?.Beliefs ?? new Belief[experts.Length]);
        return new(method, question, experts, advice, Draw)
        {
            Settings = routing.Learning,
            Basis = basis,
            Pool = routing.Pool.Family,
            Tried = scores is null ? null : Trial.Draw(scores, experts, beliefs, sampling is null ? null : NoiseOf(sampling, prompt, new(""))),
            Unproven = scores?.AskedShare is null ? [] : [.. peers.Where(peer => peer.Standing.Proven < 1 && peer.Replica.Name == peer.Id).Select(peer => peer.Id)],
        };

        float Draw(Candidate expert, Belief belief) => sampling is null || belief.Spread == 0 ? belief.Expected() : belief.Draw(NoiseOf(sampling, prompt, expert));
    }

    /// <summary>The answer has ended, or its reader has left.</summary>
    private void End(string answer, string owner, Guidance guidance)
    {
        if (guidance.Decide() is not { } decision)
            return;
        decisions.Add(answer, owner, decision);
        Interlocked.Increment(ref _answers);
        if (decision.Lead() != decision.GateLead())
            Interlocked.Increment(ref _changed);
    }

    private static Candidate[] Candidates(ExpertPeer[] peers, SessionSnapshot routing, ImmutableArray<int> prompt)
    {
        if (routing.Options.Gate != GateKind.Learned)
            return Array.ConvertAll(peers, peer => new Candidate(peer.Id.Value));
        var prior = Gates.Trained(routing.GateModel, peers.FirstOrDefault()?.Tokenizer, routing.Question) is { } model ? new LearnedPrior(model) : null;
        foreach (var token in prior is null ? [] : prompt)
            prior!.Advance(token);
        return [.. peers.Select(peer => peer.Id.Value).Select(name => new Candidate(name, (float)((prior?.Score(prior.ColumnOf(name)) ?? 0) + (routing.Question?.Of(name) ?? 0))))];
    }

    /// <summary>A request with a seed, or at temperature 0, gets the same answer as long as the feedback is the same: its noise follows from its prompt.</summary>
    private Random NoiseOf(SamplingOptions sampling, ImmutableArray<int> prompt, Candidate expert) => sampling is { Seed: null, Temperature: > 0 }
        ? random
        : new(BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData([.. MemoryMarshal.AsBytes(prompt.AsSpan()), .. Encoding.UTF8.GetBytes($"{sampling.Seed}/{expert.Expert}")])));

    private sealed class Observer(Advisor advisor, string owner, Guidance guidance) : IAnswerObserver
    {
        /// <summary>Feedback names a completion, and is taken to mean its first answer.</summary>
        public IChoiceObserver? Observe(Completion completion, CompletionChoice choice) => choice.Index == 0 ? guidance : null;

        public void OnEnd(Completion completion, Ending ending, TimeSpan held) => advisor.End(completion.Id, owner, guidance);
    }
}
