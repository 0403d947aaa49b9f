using Mesh.Training.Questions;

namespace Mesh.Training.Tests.Questions;

public sealed class QuestionTrainerTests
{
    [Fact]
    public void Scores_are_the_true_odds_however_rare_an_expert_is_and_whatever_the_scale_of_the_state()
    {
        // A telling number that is high for four of five questions of "rare" and for one of five of "base", small beside its mean; and one that never varies.
        ReadQuestion[] questions = [.. Of(expert: 0, count: 500, high: 100), .. Of(expert: 1, count: 50, high: 40)];
        var gate = Fit(questions).Model;
        foreach (var (state, odds) in new[] { (0.51f, 4.0), (0.5f, 0.25) })
        {
            var scores = gate.Read([state, 0.1f]);
            Assert.Equal(Math.Log(odds), scores.Of("rare") - scores.Of("base"), 0.4);
        }
        Assert.Equal(gate.Hash, Fit(questions).Model.Hash);
    }

    [Fact]
    public void Questions_that_are_held_out_are_judged_by_a_gate_that_has_not_seen_them()
    {
        var misleading = new ReadQuestion(Expert: 0, [0.51f, 0.9f], IsHeldOut: true);
        var fit = Fit([misleading, .. Of(expert: 0, count: 500, high: 0), .. Of(expert: 1, count: 50, high: 50)]);
        Assert.Equal([false, .. Enumerable.Repeat(true, 110)], fit.Verdicts.Select(v => v.IsRight));
        Assert.All(fit.Verdicts, verdict => Assert.True(verdict.IsSure));
        Assert.True(fit.Model.Read(misleading.State) is var scores && scores.Of("base") > scores.Of("rare"));
    }

    private static IEnumerable<ReadQuestion> Of(int expert, int count, int high) =>
        Enumerable.Range(0, count).Select(i => new ReadQuestion(expert, [i < high ? 0.51f : 0.5f, 0.1f], IsHeldOut: i % 5 == 0));

    private static QuestionFit Fit(ReadQuestion[] questions) => QuestionTrainer.Run(questions, ["base", "rare"], "base", "toy", () => { }, default);
}
