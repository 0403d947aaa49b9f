using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Xunit.Abstractions;

namespace Router.Api.Tests.Consensus;

/// <summary>
/// Replays real models' answers to MMLU-Pro (Wang et al. 2024) through the router. The weights are fitted on 500 questions, and the others are the test.
/// An answer is right if the letter that the benchmark read from it is. The router sees only its text.
/// </summary>
[Trait("Suite", "Full")]
public sealed class RecordedAnswersTests(ITestOutputHelper output) : PanelTest
{
    private const int Fitted = 500;

    [SkippableTheory]
    [InlineData(5, "llama-3.1-8b", "phi-3-mini", "mathstral-7b", "yi-34b", "command-r")]
    [InlineData(-0.5, "llama-3.1-8b", "mistral-7b", "qwen1.5-7b")]
    [InlineData(-0.5, "llama-3.1-70b", "llama-3.1-8b", "phi-3-mini")]
    public async Task A_fitted_consensus_leads_its_best_member_by(double points, params string[] members)
    {
        var recorded = Load();
        await StartAsync(members: members);
        var byPrompt = recorded.ToLookup(one => one.Prompt);
        foreach (var model in members)
            Scripts[model] = call => call.AnswerAsync(byPrompt[At([call.Body], "messages.0.content")].First().Replies[model].End);
        var questions = Path.Combine(Data.Path, "questions.jsonl");
        await File.WriteAllLinesAsync(questions, recorded[..Fitted].Select(one => JsonSerializer.Serialize(new { question = one.Prompt, accept = one.Right })));
        var ran = await new CommandLine($"{Router.Address}", Data.Path)
            .RunAsync("eval", "answers", "--model", "panel", "--questions", questions, "--full", "--save", CataloguePath);
        Assert.True(ran.Code == 0, ran.Error);
        await RestartAsync(CataloguePath);

        var (rest, votes) = (recorded[Fitted..], new ConcurrentBag<(string Agreement, int Points)>());
        await Parallel.ForEachAsync(rest, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (one, _) =>
        {
            var answer = await VoteAsync($$""" "messages": [{"role": "user", "content": {{JsonSerializer.Serialize(one.Prompt)}} }] """);
            votes.Add((Report(answer, "agreement"), one.PointsOf(Report(answer, "model"))));
        });
        var (best, together) = (members.Max(model => rest.Average(one => one.PointsOf(model))), votes.Average(vote => vote.Points));
        output.WriteLine($"{ran.Output}On the other {rest.Length} questions: best member {best:0.0} %, consensus {together:0.0} %");
        foreach (var level in votes.GroupBy(vote => vote.Agreement).OrderByDescending(level => level.Key, StringComparer.Ordinal))
            output.WriteLine($"agreement {level.Key}: {level.Count()} questions, {level.Average(vote => vote.Points):0} % right");
        Assert.InRange(together - best, points, 100);
    }

    private static Recorded[] Load()
    {
        var path = TestData.Need("cases/recorded-answers.jsonl.gz");
        using var text = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return [.. text.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonSerializer.Deserialize<Recorded>(line, JsonSerializerOptions.Web)!)];
    }

    private sealed record Recorded(string Question, string[] Options, string Right, Dictionary<string, Reply> Replies)
    {
        public string Prompt => Question + string.Concat(Options.Select((option, i) => $"\n{(char)('A' + i)}. {option}"));

        public int PointsOf(string model) => Replies[model].Choice == Right ? 100 : 0;
    }

    private sealed record Reply(string? Choice, string End);
}
