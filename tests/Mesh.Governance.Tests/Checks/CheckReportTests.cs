using System.Text;
using Mesh.Governance.Checks;

namespace Mesh.Governance.Tests.Checks;

public sealed class CheckReportTests
{
    [Theory]
    [InlineData(40, 40, 0, false), InlineData(40, 36, 4, false), InlineData(40, 35, 5, true), InlineData(40, 35, 6, false)]
    [InlineData(40, 34, 7, true), InlineData(40, 40, 12, false), InlineData(10, 40, 5, false)]
    [InlineData(2, 0, 2, false), InlineData(3, 0, 3, true), InlineData(6, 3, 3, true), InlineData(0, 0, 0, false)]
    public void A_loss_is_clear_beyond_chance_or_when_half_is_gone(int before, int after, int lost, bool isLoss) =>
        Assert.Equal(isLoss, new CheckScore("set", 52, before, after, lost).IsLoss);

    [Fact]
    public void Answers_that_flip_by_chance_stop_at_most_one_change_in_twenty()
    {
        var random = new Random(1);
        foreach (var flips in new[] { 0.02, 0.1, 0.3 })
        {
            var stopped = Enumerable.Range(0, 4000).Count(_ =>
            {
                var moves = Enumerable.Range(0, 52).Where(_ => random.NextDouble() < flips).Select(_ => random.Next(2)).ToList();
                var (won, lost) = (moves.Sum(), moves.Count - moves.Sum());
                return new CheckScore("set", 52, 52 - moves.Count + lost, 52 - moves.Count + won, lost).IsLoss;
            });
            Assert.InRange(stopped, 0, 200);
        }
    }

    [Fact]
    public void A_set_that_a_bad_model_wins_hides_no_loss_in_another()
    {
        var report = CheckReport.Of([new("mesh", [new("built-in", 52, 40, 10, 30), new("tricks", 100, 0, 100, 0)], [])], []);
        Assert.Equal(CheckStatus.Loss, report.Status);
        Assert.Contains("'mesh' in 'built-in': 40 of 52 before, 10 after", report.Summary);
    }

    [Theory, InlineData(12, CheckStatus.Passed), InlineData(13, CheckStatus.Loss)]
    public void The_built_in_questions_judge_only_a_model_that_knew_a_quarter_of_them(int before, CheckStatus status) =>
        Assert.Equal(status, CheckReport.Of([new("mesh", [new("built-in", 52, before, 0, before)], [])], []).Status);

    [Fact]
    public void Small_losses_in_several_sets_add_up() => Assert.Equal(
        CheckStatus.Loss, CheckReport.Of([new("mesh", [new("a", 20, 20, 17, 3), new("b", 20, 20, 17, 3)], [])], []).Status);

    [Fact]
    public void Without_a_model_it_is_skipped_and_says_why() => Assert.Equal(
        (CheckStatus.Skipped, true, "The checks have nothing to compare. It is away."),
        CheckReport.Of([], ["It is away."]) is var report ? (report.Status, report.HasPassed, report.Summary) : default);

    [Fact]
    public void A_cut_leaves_no_half_of_a_character() => Assert.Equal(["a😀…", "a…"], new[] { 4, 3 }.Select(length => CheckReport.Cut("a😀😀😀", length)));

    [Theory]
    [InlineData("[]"), InlineData("null"), InlineData("{"), InlineData("[null]"), InlineData("""[{"question": "", "accept": ["a"]}]""")]
    [InlineData("""[{"question": "Why?", "accept": []}]"""), InlineData("""[{"question": "Why?", "accept": [" "]}]""")]
    [InlineData("""[{"question": "Why?", "accept": [null]}]"""), InlineData("""[{"question": "Why?", "accept": [], "parts": [null]}]""")]
    public void A_file_that_cannot_be_graded_is_refused(string json) =>
        Assert.Throws<InvalidDataException>(() => CheckFile.Read(Encoding.UTF8.GetBytes(json)));
}
