using System.Text.Json;
using Mesh.Evaluation.Questions;
using Mesh.Serving.Grading;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Tool.Tests.Answers;

/// <summary>The end-to-end tests run it against a mesh.</summary>
public sealed class AnswersVerbTests : IDisposable
{
    private const string Good = """{"domain": "sums", "question": "1 + 1?", "accept": ["2"]}""";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "has no question")]
    [InlineData(Good + "\n{\"question\": \"Why?\"}", "line 2 is not a valid question")]
    [InlineData(null, "--questions: ")]
    [InlineData(Good, "--parallel must be 1 to 64", "--parallel", "0")]
    [InlineData(Good, "--passes must be 1 to 32", "--passes", "33")]
    [InlineData(Good, "Leave out --time or --full", "--full", "--time", "1m")]
    [InlineData("""{"question": "a and b?", "parts": []}""", "\"parts\" must be a list of one or more objects")]
    [InlineData("""{"question": "a and b?", "parts": [{"q": "a?", "accept": "x"}, {"q": "b?"}]}""", "item 2 of \"parts\": \"accept\" is missing")]
    public async Task Wrong_input_is_refused_before_the_mesh_is_asked(string? questions, string said, params string[] more)
    {
        var path = questions is null ? Path.Combine(_folder.Path, "absent.jsonl") : _folder.Write("questions.jsonl", questions);
        var ran = await new CommandLine("no address", _folder.Path).RunAsync(["eval", "answers", "--questions", path, .. more]);
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains(said, ran.Error);
    }

    [Theory]
    [InlineData("practice")]
    [InlineData("kept-back")]
    public void No_shipped_question_holds_its_own_answer(string name)
    {
        var questions = QuestionFile.ForTable(Path.Combine(Samples.Root, "bench", "answers", name + ".jsonl"));
        Assert.Equal(6, questions.DistinctBy(question => question.Domain).Count());
        Assert.DoesNotContain(questions, question => question.IsRight(question.Question));
    }

    [Theory]
    [InlineData("parts", 40, 88)]
    [InlineData("parts-practice", 100, 220)]
    [InlineData("context", 20, 20)]
    [InlineData("context-practice", 60, 60)]
    public void No_shipped_question_holds_the_answer_to_one_of_its_parts(string name, int count, int parts)
    {
        var questions = QuestionFile.ForContest(Path.Combine(Samples.Root, "bench", "answers", name + ".jsonl"));
        Assert.Equal((count, parts), (questions.Length, questions.Sum(question => question.Parts.Length)));
        Assert.DoesNotContain(questions, question => question.Parts.Any(part => part.IsRight(question.Question) || part.IsRight(part.Question)));
    }

    [Fact]
    public async Task Another_family_that_wrote_is_compared_and_its_stream_is_left_once_it_is_right()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var router = builder.Build();
        router.MapGet("/mesh/status", () => "{}");
        router.MapGet("/mesh/experts", () => """
            {"experts": [{"id": "base", "state": "ready", "pool": "a"}, {"id": "copy", "state": "ready", "pool": "a", "replica_of": "base"},
                         {"id": "qwen", "state": "ready", "pool": "b"}, {"id": "idle", "state": "ready", "pool": "b"}]}
            """);
        router.MapPost("/v1/chat/completions", (JsonElement request) => request.GetProperty("model").GetString() switch
        {
            "mesh" => """{"choices": [{"message": {"content": "Lima"}, "mesh": {"tokens": [{"votes": [{"expert": "qwen", "weight": 1}, {"expert": "idle", "weight": 0}]}]}}]}""",
            "base" => Events("It is Lima", "ssol. ") + "data: [DONE]\n\n",
            // A reader that went on would miss the end.
            _ => Events("It is Lima", ". So", " there."),
        });
        await router.StartAsync();

        var path = _folder.Write("questions.jsonl", """{"q": "The capital of Peru?", "accept": ["Lima"]}""");
        var ran = await new CommandLine(router.Urls.Single(), _folder.Path).RunAsync("eval", "answers", "--questions", path, "--json");
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.Equal(
            [("mesh", "Lima", true, false), ("base", "It is Limassol. ", false, false), ("qwen", "It is Lima. So", true, true)],
            JsonElement.Parse(ran.Output).GetProperty("questions")[0].GetProperty("replies").EnumerateArray().Select(one =>
                (one.GetProperty("name").ToString(), one.GetProperty("text").ToString(), one.GetProperty("is_right").GetBoolean(), one.GetProperty("is_cut").GetBoolean())));

        static string Events(params string[] pieces) =>
            string.Concat(pieces.Select(content => $"data: {JsonSerializer.Serialize(new { choices = new[] { new { delta = new { content } } } })}\n\n"));
    }
}
