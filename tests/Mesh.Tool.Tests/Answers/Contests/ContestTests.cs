using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Mesh.Evaluation;
using Mesh.Evaluation.Contests;
using Mesh.Serving.Grading;
using Mesh.Testing;
using Mesh.Tool.Answers;
using Spectre.Console.Testing;

namespace Mesh.Tool.Tests.Answers.Contests;

public sealed class ContestTests
{
    private static readonly LabelledQuestion[] Questions = [Single("sums", "1 + 1?", "2"), Single("sums", "2 + 2?", "4"), Single("words", "Not hot?", "cold")];

    /// <summary>Each is its own number, and "yes" is right.</summary>
    private static readonly LabelledQuestion[] Numbered = [.. Enumerable.Range(0, 96).Select(i => Single(i < 48 ? "low" : "high", $"{i}", "yes"))];

    private readonly ConcurrentQueue<(string Model, int Number, bool MayStop)> _asked = [];
    private readonly TestClock _clock = new();

    [Fact]
    public async Task The_likeliest_try_is_chosen_without_knowing_what_is_right()
    {
        // The first question's likeliest try is right, the second's is wrong although another is right, and the third has no right one.
        string[][] tries = [["3", "2", "5"], ["4", "44", "5"], ["warm", "colder", "ice"]];
        var best = (await RunAsync(Questions, new(["base"]) { Passes = 3 }, (_, question, attempt, isEnough, _) =>
        {
            Assert.Null(isEnough);
            return Task.FromResult(new Reply(tries[Array.FindIndex(Questions, q => q.Question == question)][attempt], 1, 1, 0, attempt == 1 ? -0.1 : -1, "base"));
        })).Tries;
        Assert.Equal(["base, likeliest of 3", "base, any of 3"], best.Select(one => one.Name));
        Assert.Equal([true, false, false], best[0].Right);
        Assert.Equal([true, true, false], best[1].Right);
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
        var results = new Results(Questions, mesh, [rival], TimeSpan.FromSeconds(0.5));

        var json = JsonElement.Parse(results.AsJson());
        Assert.Equal([50, -100, 0], json.GetProperty("lead")[0].GetProperty("domains").EnumerateArray().Select(d => d.GetProperty("points").GetProperty("value").GetDouble()));
        Assert.Equal((1.2, 0.2, 50), (Number("experts_asked"), Number("mixed_share"), Number("tokens_per_second")));

        Assert.Matches(@"\| mesh +\| +100 \[34, 100\] \| +0 \[0, 79\] \| +67 \[21, 94\] \|", Shown(results));
        Assert.Contains("| [base]", Shown(results));

        double Number(string name) => json.GetProperty(name).GetDouble();
    }

    [Fact]
    public async Task An_expert_that_is_clearly_behind_is_dropped_but_the_best_one_answers_everything()
    {
        var results = await RunAsync(Numbered, new(["poor", "half"]), Knowing((model, i) => model == "mesh" || (model == "half" && i % 2 == 0)));
        Assert.Equal((96, 96, 16), (Count("mesh"), Count("half"), Count("poor")));
        Assert.All(_asked, one => Assert.Equal(one.Model != "mesh", one.MayStop));
        Assert.Contains("poor (only 16)", Shown(results));
        Assert.Contains("stopped poor after 16.", Shown(results));
        Assert.Equal(
            "The mesh pays: its lead over its best expert, half, is 50 points (95 % interval 39 to 59) on 96 questions, at a cost of 1.50 experts per token instead of 1.",
            Shown(results).Trim().Split('\n')[^1]);
        var json = JsonElement.Parse(results.AsJson());
        Assert.Equal("pays", json.GetProperty("verdict").GetProperty("outcome").GetString());
        Assert.Equal([100, 50], json.GetProperty("lead").EnumerateArray().Select(one => one.GetProperty("domains")[2].GetProperty("points").GetProperty("value").GetDouble()));
    }

    [Fact]
    public async Task A_full_contest_leaves_nothing_out()
    {
        var results = await RunAsync(Numbered, new(["poor", "half"]) { IsFull = true }, Knowing((model, i) => model == "mesh" || (model == "half" && i % 2 == 0)));
        Assert.Equal(3 * 96, _asked.Count(one => !one.MayStop));
        Assert.Empty(JsonElement.Parse(results.AsJson()).GetProperty("left_out").EnumerateArray());
    }

    [Fact]
    public async Task When_the_time_is_up_the_questions_so_far_are_a_sample_of_the_whole_file_and_always_the_same()
    {
        var rules = new ContestRules(["base"]) { Time = TimeSpan.FromSeconds(50) };
        var results = await RunAsync(Numbered, rules, Knowing((_, _) => true));
        int[] first = [.. _asked.Select(one => one.Number).Distinct().Order()];
        Assert.Equal((32, 32), (Count("mesh"), Count("base")));
        Assert.InRange(first.Count(i => i < 48), 8, 24);
        Assert.Contains("The time ran out after 32 of 96 questions", Shown(results));

        _asked.Clear();
        await RunAsync(Numbered, rules, Knowing((_, _) => true));
        Assert.Equal(first, _asked.Select(one => one.Number).Distinct().Order());
    }

    [Theory]
    [InlineData(true, 96)]
    [InlineData(false, 0)]
    public async Task An_expert_that_wrote_for_the_mesh_is_asked_every_question_unless_experts_are_named(bool addsWriters, int asked)
    {
        var knowing = Knowing((_, _) => true);
        await RunAsync(Numbered, new(["base"]) { AddsWriters = addsWriters }, async (model, question, attempt, isEnough, stop) =>
            await knowing(model, question, attempt, isEnough, stop) with { Writers = Count("mesh") > 40 ? ["base", "qwen"] : ["base"] });
        Assert.Equal((96, asked), (Count("base"), Count("qwen")));
    }

    [Theory]
    [InlineData(96, 96, 96, "The mesh does not pay: use base alone, since the mesh's lead over it is 0 points (95 % interval -2 to 2) on 96 questions")]
    [InlineData(96, 60, 96, "The mesh does not pay: use base alone")]
    [InlineData(20, 20, 18, "Too few questions to tell: the mesh's lead over base is 10 points")]
    [InlineData(3, 3, 0, "Too few questions to tell")]
    public async Task The_verdict_says_no_only_when_the_lead_is_known_to_be_small(int questions, int mesh, int expert, string verdict) =>
        Assert.StartsWith(verdict, (await RunAsync(Numbered[..questions], new(["base"]), Knowing((model, i) => i < (model == "mesh" ? mesh : expert)))).Verdict.Text);

    [Fact]
    public async Task Without_experts_there_is_no_verdict() => Assert.Equal(Outcome.NotCompared, (await RunAsync(Numbered, new([]), Knowing((_, _) => true))).Verdict.Outcome);

    [Fact]
    public async Task A_question_is_right_when_all_its_parts_are_and_is_counted_where_each_is_right_alone()
    {
        var replies = new Dictionary<string, string> { ["a"] = "A", ["b"] = "B", ["c"] = "C", ["d"] = "no idea", ["ab"] = "A and B", ["ac"] = "A", ["ad"] = "A and D" };
        var results = await RunAsync([Joined("ab"), Joined("ac"), Joined("ad")], new(["base"]), (model, question, _, _, _) =>
            Task.FromResult(new Reply(model == "mesh" ? replies[question] : "A", 1, 1, 0, 0, null)));
        Assert.Matches(@"\| mesh +\| +67 \[21, 94\] \|\s", Shown(results));
        Assert.Contains("all parts right in 1 of 2 questions whose parts are each right alone; base did in 0.", Shown(results));

        static LabelledQuestion Joined(string letters) => new("", letters, []) { Parts = [.. letters.Select(letter => Single("", $"{letter}", $"{letter}"))] };
    }

    [Theory]
    [InlineData(1, "It is 4", false)]
    [InlineData(1, "It is 4. So", false)]
    [InlineData(2, "It is cold", false)]
    [InlineData(2, "Cold is ", false)]
    [InlineData(2, "It is cold. So", true)]
    [InlineData(2, "cold\n", true)]
    public void A_reply_is_stopped_only_when_nothing_that_follows_can_make_it_wrong(int question, string beginning, bool stays) =>
        Assert.Equal(stays, Questions[question].StaysRight(beginning));

    [Fact]
    public async Task The_members_of_a_consensus_get_the_same_rounds_until_the_time_is_up()
    {
        var (models, numbers) = await PollAsync(96, failsAfter: int.MaxValue);
        Assert.Equal(32, numbers.Length);
        Assert.All(models, one => Assert.Equal(numbers.Order(), one.Answered));
        Assert.DoesNotContain(_asked, one => one.MayStop);
    }

    [Theory, InlineData(3, 0), InlineData(32, 16)]
    public async Task A_member_that_never_answers_or_fails_a_whole_round_ends_the_poll(int questions, int failsAfter)
    {
        var fault = await Assert.ThrowsAsync<EvaluationException>(() => PollAsync(questions, failsAfter));
        Assert.Equal((ExitCode.Unreachable, "The model 'b' does not answer. It is away."), (((ToolException)fault.InnerException!).Code, fault.Message));
    }

    [Fact]
    public async Task Failures_in_a_short_last_round_count_as_wrong_answers() =>
        Assert.Equal([18, 16], (await PollAsync(18, failsAfter: 16)).Models.Select(one => one.RightCount));

    private Task<(Contender[] Models, int[] Numbers)> PollAsync(int questions, int failsAfter)
    {
        Ask ask = (model, question, attempt, isEnough, stop) => model == "b" && Count("b") >= failsAfter
            ? Task.FromResult(new Reply("", 0) { Failure = new ToolException(ExitCode.Unreachable, "It is away.") })
            : Knowing((_, _) => true)(model, question, attempt, isEnough, stop);
        var rules = new ContestRules([]) { Time = TimeSpan.FromSeconds(50) };
        return new Contest(Numbered[..questions], rules, ask, _clock, (_, _) => _ => { }).PollAsync([("a", 0), ("b", 0)], default);
    }

    private static LabelledQuestion Single(string domain, string question, string answer) => new(domain, question, [answer]);

    private static string Shown(Results results)
    {
        var output = new TestConsole().Width(300);
        results.Show(new(output, new TestConsole(), false, TimeProvider.System, _ => null), 8);
        return output.Output;
    }

    private int Count(string model) => _asked.Count(one => one.Model == model);

    private Ask Knowing(Func<string, int, bool> knows) => (model, question, _, isEnough, _) =>
    {
        var number = int.Parse(question, CultureInfo.InvariantCulture);
        _asked.Enqueue((model, number, isEnough is not null));
        _clock.Advance(TimeSpan.FromSeconds(1));
        return Task.FromResult(new Reply(knows(model, number) ? "yes" : "no", 2, 3, 1, 0, null));
    };

    private Task<Results> RunAsync(LabelledQuestion[] questions, ContestRules rules, Ask ask) =>
        new Contest(questions, rules, ask, _clock, (_, _) => _ => { }).RunAsync(default);
}
