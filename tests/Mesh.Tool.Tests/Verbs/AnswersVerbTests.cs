using Mesh.Testing;
using Mesh.Tool.Learning;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Verbs;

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
        var questions = CheckedQuestion.Load(Path.Combine(Samples.Root, "bench", "answers", name + ".jsonl"));
        Assert.Equal(6, questions.DistinctBy(question => question.Domain).Count());
        Assert.DoesNotContain(questions, question => question.IsRight(question.Question));
    }
}
