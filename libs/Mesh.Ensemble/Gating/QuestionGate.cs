using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Gating;

/// <summary>Another gate, in which each expert begins with what the question says of it.</summary>
public sealed class QuestionGate(IGate inner, QuestionScores question) : IGate
{
    /// <summary>Bayes' rule: a token's evidence counts in full, and an expert that has lost does not come back within an answer of ordinary length.</summary>
    public const double EvidenceWeight = 1, EvidenceDecay = 0.999;

    public int Experts => inner.Experts;

    public int Memory => inner.Memory;

    public double? AskedShare => question.AskedShare;

    public int Add(ExpertId expert, double prior = 0) => inner.Add(expert, prior + question.Of(expert.Value));

    public void Advance(int token) => inner.Advance(token);

    public void Observe(int expert, int age, double advantage) => inner.Observe(expert, age, advantage);

    public double Gain(int age, double advantage) => inner.Gain(age, advantage);

    public double Expects(ExpertId expert) => inner.Expects(expert) + question.Of(expert.Value);

    public double Score(int expert) => inner.Score(expert);
}
