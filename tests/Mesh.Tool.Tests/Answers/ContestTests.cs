using System.Text.Json;
using Mesh.Tool.Answers;
using Spectre.Console;
using Spectre.Console.Testing;
using CheckedQuestion = Mesh.Tool.Learning.CheckedQuestion;

namespace Mesh.Tool.Tests.Answers;

public sealed class ContestTests
{
    private static readonly CheckedQuestion[] Questions = [new("sums", "1 + 1?", ["2"]), new("sums", "2 + 2?", ["4"]), new("words", "Not hot?", ["cold"])];

    [Fact]
    public async Task The_likeliest_try_is_chosen_without_knowing_what_is_right()
    {
        // The first question's likeliest try is right, the second's is wrong although another is right, and the third has no right one.
        string[][] tries = [["3", "2", "5"], ["4", "44", "5"], ["warm", "colder", "ice"]];
        var best = await new TestConsole().Progress().StartAsync(async progress =>
        {
            var contest = new Contest(Questions, (_, question, attempt, _) => Task.FromResult(Try(question, attempt)), 2, progress);
            var first = await contest.AloneAsync("base", default);
            Assert.Equal([false, true, false], first.Right);
            return await contest.BestOfAsync(first, 3, default);
        });
        Assert.Equal(["base, likeliest of 3", "base, any of 3"], best.Select(one => one.Name));
        Assert.Equal([true, false, false], best[0].Right);
        Assert.Equal([true, true, false], best[1].Right);

        Reply Try(string question, int attempt) => new(tries[Array.FindIndex(Questions, q => q.Question == question)][attempt], 1, 1, 0, attempt == 1 ? -0.1 : -1, "base");
    }

    [Theory]
    [InlineData(100, 2)]
    [InlineData(151, 3)]
    [InlineData(400, 5)]
    public void A_rival_never_gets_fewer_passes_than_the_mesh(int asked, int passes) => Assert.Equal(passes, Contest.PassesOf([new("", 100, asked, 0, 0, null)]));

    [Fact]
    public void Results_count_by_domain_and_pair_the_questions()
    {
        Reply[] replies = [new("a", 10, 10, 0, 0, "sums"), new("b", 10, 15, 5, 0, "sums"), new("c", 5, 5, 0, 0, "base")];
        var (mesh, rival) = (new Contender("mesh", replies, [true, true, false]), new Contender("[base]", replies, [false, true, true]));
        var results = new Results(Questions, mesh, [rival], [rival], TimeSpan.FromSeconds(0.5));

        var json = JsonElement.Parse(results.AsJson());
        Assert.Equal([50, -100, 0], json.GetProperty("lead")[0].GetProperty("domains").EnumerateArray().Select(d => d.GetProperty("points").GetProperty("value").GetDouble()));
        Assert.Equal((1.2, 0.2, 50), (Number("experts_asked"), Number("mixed_share"), Number("tokens_per_second")));

        var output = new TestConsole().Width(200);
        results.Show(new(output, new TestConsole(), false, TimeProvider.System, _ => null), 8);
        Assert.Matches(@"\| mesh +\| +100 \[34, 100\] \| +0 \[0, 79\] \| +67 \[21, 94\] \|", output.Output);
        Assert.Contains("| [base]", output.Output);

        double Number(string name) => json.GetProperty(name).GetDouble();
    }
}
