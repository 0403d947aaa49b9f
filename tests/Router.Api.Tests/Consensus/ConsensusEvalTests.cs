using System.Text;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Tool;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Consensus;

/// <summary><c>mesh eval answers --model</c>. The right answer to every question is A.</summary>
[Trait("Suite", "Full")]
public sealed class ConsensusEvalTests : PanelTest
{
    [Fact]
    public async Task It_pays_among_equals_whose_mistakes_differ()
    {
        await StartAsync(""" "escalate": "big" """);
        AreRight(n => n % 4 != 0, n => n % 4 != 1, n => n % 4 != 2, _ => true);
        JsonNode[] results = [JsonNode.Parse((await EvalAsync("--model", "panel", "--json")).Output)!];
        Assert.Equal(("pays", "25", "75"), (At(results, "verdict.outcome"), At(results, "verdict.points.value"), At(results, "rows.0.percent")));
        Assert.Contains("big answers 75 %", At(results, "notes"));
        Assert.Contains("3.0 times the tokens", At(results, "verdict.text"));
    }

    [Fact]
    public async Task Saved_weights_keep_two_weak_members_from_outvoting_a_strong_one()
    {
        await StartAsync();
        AreRight(n => n % 2 == 0, n => n % 2 == 0, n => n % 10 != 0);
        const string Odd = """ "messages": [{"role": "user", "content": "1"}] """;
        Assert.Equal("B", Report(await VoteAsync(Odd), "result"));

        Assert.Contains("Consensus does not pay: use c alone.", (await EvalAsync("--model", "panel", "--save", CataloguePath)).Output);
        await Signals.UntilAsync(async () => Report(await VoteAsync(Odd), "result") == "A");

        var (saved, copy) = ((await File.ReadAllTextAsync(CataloguePath)).ReplaceLineEndings("\r\n"), Path.Combine(Data.Path, "copy.json"));
        Assert.Contains("// a comment", saved);
        await File.WriteAllTextAsync(copy, saved.Replace("\"c\": 1", "\"c\": 7"), Encoding.Unicode);
        await EvalAsync("--model", "panel", "--save", copy);
        Assert.Equal(saved, await File.ReadAllTextAsync(copy));
    }

    [Fact]
    public async Task Wrong_arguments_and_a_member_that_is_away_are_named()
    {
        await StartAsync();
        Scripts["a"] = FailAsync;
        foreach (var (arguments, cause) in new[]
        {
            ("--model a", "one of panel"), ("--model panel --samples 3", "a consensus already"), ("--samples 1", "2 to 16"), ("--model panel --passes 2", "--passes"),
            ("--model panel --save missing.json", "missing.json"), ("--model panel", "'a' does not answer"),
        })
        {
            var ran = await EvalAsync(arguments.Split(' '));
            Assert.Contains(cause, ran.Error);
            Assert.NotEqual(ExitCode.Ok, ran.Code);
        }
    }

    /// <summary>A wrong answer has the word "a", which must not count as the right letter.</summary>
    private void AreRight(params Predicate<int>[] rules)
    {
        foreach (var (model, isRight) in First.Models.Zip(rules))
            Scripts[model] = call => call.AnswerAsync(isRight((int)JsonNode.Parse(At([call.Body], "messages.0.content"))!) ? "(A)" : "It is a guess. The answer is (B).");
    }

    private async Task<Ran> EvalAsync(params string[] arguments)
    {
        var questions = Path.Combine(Data.Path, "questions.jsonl");
        await File.WriteAllLinesAsync(questions, Enumerable.Range(0, 60).Select(n => $$"""{"question": "{{n}}", "accept": "A"}"""));
        return await new CommandLine($"{Router.Address}", Data.Path).RunAsync(["eval", "answers", "--full", "--questions", questions, .. arguments]);
    }
}
