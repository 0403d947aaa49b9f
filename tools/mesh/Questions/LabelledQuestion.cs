using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Texts;

namespace Mesh.Tool.Questions;

/// <summary>One line of the file that a gate is trained on. Other fields may be there, and are not read.</summary>
/// <param name="Domain">The name of the expert that should answer.</param>
internal sealed record LabelledQuestion(string Domain, string Question)
{
    private const int MostBytes = 64 << 20, MostQuestions = 100_000;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    /// <summary>Each once, or a held-out one would have been seen; in an order that does not depend on the file's.</summary>
    /// <exception cref="ToolException">The file is not there, has too many questions, or a line is none; the message names it.</exception>
    public static LabelledQuestion[] Load(string path)
    {
        if (!File.Exists(path))
            throw ToolException.Usage($"The file '{path}' does not exist.");
        var lines = TextFile.ReadLines(path, MostBytes).Index().Where(line => !string.IsNullOrWhiteSpace(line.Item));
        var questions = lines.Select(line => Parse(line.Item, $"'{path}', line {line.Index + 1}")).Distinct().ToArray();
        return questions.Length <= MostQuestions
            ? [.. questions.OrderBy(q => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{q.Domain}\n{q.Question}"))), StringComparer.Ordinal)]
            : throw ToolException.Usage($"'{path}' has {questions.Length} questions; a gate is trained on {MostQuestions} at most.");
    }

    private static LabelledQuestion Parse(string line, string place)
    {
        try
        {
            if (JsonSerializer.Deserialize<LabelledQuestion>(line, Json) is var (domain, question) && !string.IsNullOrWhiteSpace(domain) && !string.IsNullOrWhiteSpace(question))
                return new(domain, question.Trim());
        }
        catch (JsonException)
        {
            // The one message below says more to people than the serializer's.
        }
        throw ToolException.Usage($$"""{{place}} is no question. Write {"domain": "unix", "question": "Which command lists files?"}.""");
    }
}
