using Mesh.Evaluation.Questions;
using Mesh.Serving.Grading;

namespace Mesh.Tool.Tests.Questions;

public sealed class QuestionFileTests
{
    [Fact]
    public void Every_shipped_answer_is_right()
    {
        var questions = QuestionFile.ForTable(Path.Combine(Samples.Root, "bench", "learning", "questions.jsonl"))
            .Concat(Directory.GetFiles(Path.Combine(Samples.Root, "bench", "answers"), "*.jsonl").SelectMany(QuestionFile.ForContest).SelectMany(one => one.Parts));
        Assert.Empty(questions.SelectMany(question => question.Accept.Append(question.Answer).OfType<string>()
            .Where(reply => !question.IsRight(reply)).Select(reply => $"{question.Question} {reply}")));
    }
}
