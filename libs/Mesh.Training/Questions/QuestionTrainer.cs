using Mesh.Ensemble.Gating;

namespace Mesh.Training.Questions;

/// <param name="Expert">The number of the one that should answer it.</param>
/// <param name="State">The reader's after it.</param>
/// <param name="IsHeldOut">It chooses the penalty and measures the gate, and only the last fit learns from it.</param>
public sealed record ReadQuestion(int Expert, float[] State, bool IsHeldOut);

/// <summary>What a gate that had not seen a question made of it.</summary>
/// <param name="IsRight">The right expert leads.</param>
/// <param name="IsSure">One expert would answer alone.</param>
public readonly record struct QuestionVerdict(bool IsRight, bool IsSure);

/// <param name="Verdicts">One for each question that was held out, in their order.</param>
public sealed record QuestionFit(GateModel Model, double Penalty, IReadOnlyList<QuestionVerdict> Verdicts);

/// <summary>Fits a gate that chooses by what a question says. The same questions give the same gate.</summary>
public static class QuestionTrainer
{
    /// <summary>
    /// In nats a question. The strongest penalty is taken that is no worse than the best by this: held-out questions resemble the others more than users' do, and
    /// would always ask for a gate that is surer.
    /// </summary>
    private const double Tolerance = 0.01;

    private static readonly double[] Penalties = [1, 0.3, 0.1, 0.03, 0.01, 0.003, 0.001, 0.0003];

    /// <summary>How often <see cref="Run"/> tells of progress.</summary>
    public static int Fits => Penalties.Length + 1;

    /// <param name="questions">Of every expert one at least that is held out, and one that is not.</param>
    /// <param name="tokenizer">The experts' fingerprint.</param>
    /// <param name="messages">It goes into the reader's profile.</param>
    public static QuestionFit Run(
        IReadOnlyList<ReadQuestion> questions, IReadOnlyList<string> experts, string reader, string tokenizer, Action fitted, CancellationToken cancellationToken,
        MessageMap? messages = null)
    {
        // In an order in which any beginning has the mix of the whole.
        var profile = ReaderProfile.Of([.. questions.Index().OrderBy(q => q.Index * 0.618 % 1).Select(q => q.Item.State)], messages);
        var heldOut = questions.Where(q => q.IsHeldOut).ToArray();
        var trial = RegressionOf(questions.Where(q => !q.IsHeldOut));
        var tried = new List<(double Penalty, double Loss, GateModel Model)>();
        foreach (var penalty in Penalties)
        {
            trial.Fit(penalty, cancellationToken);
            tried.Add((penalty, heldOut.GroupBy(q => q.Expert).Average(own => own.Average(q => -trial.LogProbabilities(q.State)[q.Expert])), ModelOf(trial)));
            fitted();
        }
        var chosen = tried.First(t => t.Loss <= tried.Min(other => other.Loss) + Tolerance);
        var whole = RegressionOf(questions);
        whole.Fit(chosen.Penalty, cancellationToken);
        fitted();
        return new(ModelOf(whole), chosen.Penalty, [.. heldOut.Select(question => Judge(chosen.Model, question))]);

        // Every expert's questions together count the same, however many they are.
        LogisticRegression RegressionOf(IEnumerable<ReadQuestion> some) => new([.. some.Select(q => (q.State, q.Expert))], experts.Count, balance: 1);

        GateModel ModelOf(LogisticRegression regression)
        {
            var map = regression.ToMap();
            return new(tokenizer, experts, [], new float[experts.Count], tokenDecay: 0, QuestionGate.EvidenceDecay, QuestionGate.EvidenceWeight,
                new(reader, QuestionScores.UsualShare, map.Biases, map.Weights) { Profile = profile });
        }
    }

    /// <summary>By the gate as a router runs it.</summary>
    private static QuestionVerdict Judge(GateModel model, ReadQuestion question)
    {
        var weights = new float[model.Experts.Count];
        Softmax.Weights([.. model.Experts.Select(model.Read(question.State).Of)], weights);
        return new(Array.IndexOf(weights, weights.Max()) == question.Expert, weights.Max() >= QuestionScores.UsualShare);
    }
}
