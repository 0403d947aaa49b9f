using System.Security.Cryptography;
using System.Text;
using Mesh.Tool.Governance;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Questions;

/// <summary>One line of the file that a gate is trained on. Other fields may be there, and are not read.</summary>
/// <param name="Domain">The name of the expert that should answer.</param>
internal sealed record LabelledQuestion(string Domain, string Question)
{
    private const int MostBytes = 64 << 20, MostQuestions = 100_000;
    private const string Example = """{"domain": "unix", "question": "Which command lists files?"}""";

    /// <summary>Each once, or a held-out one would have been seen; in an order that does not depend on the file's.</summary>
    /// <exception cref="ToolException">The file cannot be read, has too many questions, or a line is none; the message names it.</exception>
    public static LabelledQuestion[] Load(string path)
    {
        var lines = Files.Read(() => JsonLines.Read(path, MostBytes, "question", Example, line => new LabelledQuestion(line.Name("domain"), line.Text("question").Trim())));
        var questions = lines.Distinct().ToArray();
        return questions.Length <= MostQuestions
            ? [.. questions.OrderBy(q => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{q.Domain}\n{q.Question}"))), StringComparer.Ordinal)]
            : throw ToolException.Usage($"'{path}' has {questions.Length} questions; the maximum is {MostQuestions}.");
    }
}
