using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Sampling;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Questions;
using Router.Api.Features.Governance.Routing;
using Router.Api.Features.Learning.Storage;
using Router.Api.Features.Learning.Teaching;

namespace Router.Api.Features.Learning.Answers;

/// <summary>Asks the learner before an answer, and keeps the decision after it.</summary>
internal sealed class Guide(Learners learners, LessonBook book, DecisionLog decisions)
{
    private long _answers, _changed;

    /// <summary>Answers since the router began, and those of them that another expert led than the gate alone would have chosen.</summary>
    public (long Answers, long Changed) Counts => (Interlocked.Read(ref _answers), Interlocked.Read(ref _changed));

    /// <summary>Why feedback has no say where sessions are answered so; null when it has.</summary>
    public static string? WhyIdle(LearningMethod method, SessionSnapshot routing) =>
        method == LearningMethod.Off ? "Learning is off."
        : routing.Phase.Effective == 0 ? "One expert answers alone in phase 0."
        : routing.Options.Gate == GateKind.Uniform ? "The gate is uniform."
        : routing.Options.Deterministic ? "The mesh is deterministic."
        : null;

    /// <summary>Gives the session its guidance. Where feedback has no say that is neutral, and the decision is kept all the same: feedback on it counts later.</summary>
    /// <param name="sampling">Null: nothing is tried out, every expert gets the bonus that is expected.</param>
    public async ValueTask BeginAsync(MeshSession session, Question question, int[] prompt, SamplingOptions? sampling, CancellationToken cancellationToken)
    {
        var routing = session.Current;
        var experts = Candidates([.. session.Peers], routing, prompt);
        var method = learners.MethodOf(routing.Learning);
        if (WhyIdle(method, routing) is not null)
            method = LearningMethod.Off;
        var advice = method == LearningMethod.Off || experts.Length < 2
            ? null
            : await learners.AdviseAsync(routing.Learning, routing.Phase.Effective, question, experts, cancellationToken);
        var basis = advice is null ? "" : $"|{method},{routing.Version},{book.Lessons.Count},{book.Lessons.LastOrDefault()?.At.UtcTicks}";
        session.Follow(new Guidance(method, question, experts, advice, Draw) { Settings = routing.Learning, Basis = basis });

        float Draw(Candidate expert, Belief belief) => sampling is null || belief.Spread == 0 ? belief.Expected() : belief.Draw(NoiseOf(sampling, prompt, expert));
    }

    /// <summary>The answer has ended, or its reader has left.</summary>
    public void End(string answer, Guidance? guidance)
    {
        if (guidance?.Decide() is not { } decision)
            return;
        decisions.Add(answer, decision);
        Interlocked.Increment(ref _answers);
        if (decision.Lead() != decision.GateLead())
            Interlocked.Increment(ref _changed);
    }

    private static Candidate[] Candidates(ExpertPeer[] peers, SessionSnapshot routing, int[] prompt)
    {
        if (routing is not { Options.Gate: GateKind.Learned, GateModel: { } model } || peers.FirstOrDefault()?.Tokenizer != model.Tokenizer)
            return Array.ConvertAll(peers, peer => new Candidate(peer.Id.Value));
        var prior = new LearnedPrior(model, routing.Question);
        foreach (var token in prompt)
            prior.Advance(token);
        return Array.ConvertAll(peers, peer => new Candidate(peer.Id.Value, (float)prior.Score(prior.ColumnOf(peer.Id.Value))));
    }

    /// <summary>A request with a seed, or at temperature 0, gets the same answer as long as the feedback is the same: its noise follows from its prompt.</summary>
    private static Random NoiseOf(SamplingOptions sampling, int[] prompt, Candidate expert) => sampling is { Seed: null, Temperature: > 0 }
        ? Random.Shared
        : new(BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData([.. MemoryMarshal.AsBytes(prompt.AsSpan()), .. Encoding.UTF8.GetBytes($"{sampling.Seed}/{expert.Expert}")])));
}
