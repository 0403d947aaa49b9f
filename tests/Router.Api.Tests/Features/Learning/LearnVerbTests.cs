using System.Text.Json;
using Mesh.Learning.Evaluation;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Mesh.Tool.Learning;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

/// <summary><c>mesh learn status|export|forget|evaluate</c> against a router that learns.</summary>
public sealed class LearnVerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Status_says_how_to_begin_and_why_feedback_has_no_say()
    {
        await using var router = await LearningRouter.StartAsync(settings: "--Mesh:Learning:Method=Off");
        var status = await Tool(router).RunAsync("learn", "status");
        Assert.Equal(ExitCode.Ok, status.Code);
        Assert.Matches("idle +Learning is off", status.Output);
        Assert.Contains("No feedback yet", status.Error);
        Assert.Contains("nothing to evaluate", (await Tool(router).RunAsync("learn", "evaluate")).Error);
    }

    [Fact]
    public async Task Status_and_evaluate_show_what_thumbs_changed()
    {
        await using var router = await LearningRouter.StartAsync();
        var (tool, byGate) = (Tool(router), (await router.SelectAsync())[0].Expert);
        var liked = byGate == "gamma" ? "beta" : "gamma";
        await router.RateAsync((await router.AskAsync()).Id, "down");
        await router.PreferAsync(liked);

        var status = (await tool.RunAsync("learn", "status")).Output;
        Assert.Contains("13 ratings by 1 person, 13 by you", status);
        Assert.Matches($@"│ {liked} +│ 3 +│ 0 +│ \+\d\.\d\d +│ 0 +│ 1 +│", status);
        Assert.Matches($"│ {byGate} +│ {liked} +│ 1 +│", status);
        Assert.Equal(13, JsonSerializer.Deserialize((await tool.RunAsync("learn", "status", "--json")).Output, LearningJson.Default.LearningStatus)!.Lessons);

        Assert.Equal(await router.StoredLinesAsync(), (await tool.RunAsync("learn", "export", "--texts")).Output.ReplaceLineEndings("\n").Split('\n')[..^1]);

        var judged = await tool.RunAsync("learn", "evaluate", "--without-since", "2020-01-01T02:00+02:00");
        Assert.Matches("│ the mesh as it answered +│ 0 % +│ 0 to 79 % +│ 1 +│ 1.00 +│", judged.Output);
        Assert.Contains("│ the candidate", judged.Output);
        Assert.Contains("Do not rely on the estimate for the gate alone: fewer than 30", judged.Error);
        Assert.Contains("mesh propose learning --ignore-since 2020-01-01T00:00:00Z", judged.Error);
        Assert.Null(JsonSerializer.Deserialize((await tool.RunAsync("learn", "evaluate", "--json")).Output, LearningJson.Default.TrafficEvaluation)!.Candidate);
    }

    [Fact]
    public void An_estimate_that_leaves_out_many_answers_is_doubted()
    {
        Assert.Contains("coverage", LearningView.Doubt(new(0.9, 0.8, 1, Effective: 100, Coverage: 0.5)));
        Assert.Null(LearningView.Doubt(new(0.9, 0.8, 1, Effective: 30, Coverage: 1)));
    }

    [Fact]
    public async Task Nothing_is_forgotten_without_a_yes()
    {
        await using var router = await LearningRouter.StartAsync();
        var tool = Tool(router);
        await router.PreferAsync("gamma", rounds: 1);
        var piped = await tool.RunAsync("learn", "forget");
        Assert.Equal(ExitCode.Usage, piped.Code);
        Assert.Contains("your feedback: 4 ratings", piped.Error);
        Assert.Equal(ExitCode.Usage, (await tool.RunAsync(["y"], ["learn", "forget", "--json"])).Code);
        Assert.Equal(ExitCode.Refused, (await tool.RunAsync(["n"], ["learn", "forget"])).Code);
        var lessons = await router.ExportAsync();
        Assert.Equal(4, lessons.Count);

        Assert.StartsWith("Forgotten: 1 rating, and 1 line", (await tool.RunAsync(["y"], ["learn", "forget", "--completion", lessons[0].Answer])).Line);
        Assert.StartsWith("Forgotten: 0 ratings", (await tool.RunAsync("learn", "forget", "--until", "7d", "--yes")).Line);
        Assert.Equal("""{"lessons":3,"lines":3}""", (await tool.RunAsync("learn", "forget", "--since", "7d", "--yes", "--json")).Line);
        Assert.Empty(await router.ExportAsync());
    }

    [Fact]
    public async Task A_user_exports_their_own_feedback_and_an_admin_anybodys()
    {
        using var keys = new TemporaryKeys();
        var ann = new ApiKeyFile(keys.File).Add("ann", ApiKeyRole.User);
        await using var router = await LearningRouter.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.File}");
        foreach (var key in (string[])[ann, keys.Key])
        {
            router.Client.DefaultRequestHeaders.Authorization = new("Bearer", key);
            await router.PreferAsync("gamma", rounds: 1);
        }
        var (tool, file) = (Tool(router), Path.Combine(_folder.Path, "ann.jsonl"));
        Assert.Contains("requires an API key", (await tool.RunAsync("learn", "status")).Error);

        tool.Variables["MESH_API_KEY"] = ann;
        var own = (await tool.RunAsync("learn", "export")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        Assert.Equal(Enumerable.Repeat("ann", 4), own.Select(line => JsonSerializer.Deserialize(line, LearningJson.Default.Lesson)!.Person));
        foreach (var arguments in (string[][])[["export", "--all"], ["forget", "--all", "--yes"], ["evaluate"]])
        {
            var refused = await tool.RunAsync(["learn", .. arguments]);
            Assert.Equal((ExitCode.Refused, ""), (refused.Code, refused.Output));
            Assert.Contains("does not have the admin role", refused.Error);
        }

        tool.Variables["MESH_API_KEY"] = keys.Key;
        Assert.Equal(ExitCode.Ok, (await tool.RunAsync("learn", "export", "--person", "ann", "--out", file)).Code);
        Assert.Equal(own, await File.ReadAllLinesAsync(file));
        Assert.Contains("8 ratings", (await tool.RunAsync("learn", "export", "--all")).Error);
        Assert.Equal(ExitCode.Usage, (await tool.RunAsync("learn", "export", "--out", _folder.Path)).Code);
        Assert.Contains("contains an API key", (await tool.RunAsync("learn", "export", "--person", ann)).Error);
    }

    [Fact]
    public async Task Wrong_arguments_and_what_does_not_answer_are_told_apart()
    {
        using var store = new TestStore();
        await using var router = await LearningRouter.StartAsync(store);
        var tool = Tool(router);
        foreach (var (words, arguments) in ((string, string[])[])[
            ("is not a valid time", ["--since", "yesterday"]), ("ends before it begins", ["--since", "1h", "--until", "2h"]),
            ("--person and --all cannot be used together", ["--person", "ann", "--all"]), ("1 to 256 characters", ["--completion", ""])])
        {
            var wrong = await tool.RunAsync(["learn", "forget", "--yes", .. arguments]);
            Assert.Equal(ExitCode.Usage, wrong.Code);
            Assert.Contains(words, wrong.Error);
        }
        Assert.Contains("There is no learning at", (await tool.RunAsync("learn", "status", "--url", $"{router.Host.Address}elsewhere")).Error);

        store.IsAway = true;
        var away = await tool.RunAsync("learn", "export");
        Assert.Equal(ExitCode.Unreachable, away.Code);
        Assert.Contains("Learning does not answer", away.Error);
    }

    public void Dispose() => _folder.Dispose();

    private CommandLine Tool(LearningRouter router) => new(router.Host.Address.ToString(), _folder.Path);
}
