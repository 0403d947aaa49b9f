using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.SelfPrompt;

public sealed class AskVerbTests : ServedTests
{
    [Fact]
    public async Task It_shows_the_progress_then_the_answer_above_the_causes_and_fails_on_a_halt()
    {
        var open = new QuestionView("q", false, ["Asking [qwen]."], []);
        var findings = new WaitReport(
            DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, 9, 9, [new("c", CauseKind.Queue, "A queue.", 5, 3, 1, new("Add a replica."))]);
        var end = open with { IsOver = true, Answer = "Busy.\u001b[2J", Model = "qwen", Findings = findings };
        Server.Instead = request => Results.Json(request.Method == "POST" ? open : end, QuestionJson.Default.QuestionView);

        var ran = await Cli.RunAsync("selfprompt", "ask", "Why", "so?");
        Assert.Equal((0, "Asking [qwen]."), (ran.Code, ran.Error.Trim()));
        Assert.Matches("(?s)^Busy.*A queue.*Add a replica", ran.Output);
        Assert.DoesNotContain('\u001b', ran.Output);
        var json = JsonElement.Parse((await Cli.RunAsync("selfprompt", "ask", "Why?", "--json")).Output);
        Assert.Equal("qwen", json.GetProperty("model").GetString());

        end = open with { IsOver = true, Error = "The mesh is halted." };
        Assert.Equal(ExitCode.Refused, (await Cli.RunAsync("selfprompt", "ask", "Why?")).Code);
        Assert.Equal(ExitCode.Usage, (await Cli.RunAsync("selfprompt", "ask", " ")).Code);
    }
}
