using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Entries;
using Mesh.Serving.Grading;

namespace Mesh.Evaluation.Questions;

/// <summary>Reads files of questions with <see cref="JsonLines"/>. Each use ignores the fields that it does not need.</summary>
public static class QuestionFile
{
    private const int MaxBytes = 16 << 20, MaxGateBytes = 64 << 20, MaxGateQuestions = 100_000;

    /// <summary>A question needs no domain, and may have parts.</summary>
    public static LabelledQuestion[] ForContest(string path) =>
        Read(path, MaxBytes, """{"question": "What is 17 + 25?", "accept": ["42"]}""", line =>
            line.Has("parts") ? new(DomainOf(line), TextOf(line), []) { Parts = [.. line.Entries("parts").Select(PartOf)] } : PartOf(line));

    public static LabelledQuestion[] ForTable(string path) =>
        Read(path, MaxBytes, """{"domain": "sums", "question": "What is 17 + 25?", "accept": ["42"]}""", line =>
            new(line.Name("domain"), line.Text("question"), AcceptOf(line), line.Optional("answer")));

    /// <summary>Each once, or a held-out one would have been seen; in an order that does not depend on the file's.</summary>
    /// <exception cref="EvaluationException">It has too many questions.</exception>
    public static LabelledQuestion[] ForGate(string path)
    {
        var lines = Read(path, MaxGateBytes, """{"domain": "unix", "question": "Which command lists files?"}""", line =>
            new(line.Name("domain"), line.Text("question").Trim(), []));
        var questions = lines.DistinctBy(q => (q.Domain, q.Question)).ToArray();
        return questions.Length <= MaxGateQuestions
            ? [.. questions.OrderBy(q => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{q.Domain}\n{q.Question}"))), StringComparer.Ordinal)]
            : throw EvaluationException.Usage($"'{path}' has {questions.Length} questions; the maximum is {MaxGateQuestions}.");
    }

    private static LabelledQuestion[] Read(string path, int maxBytes, string example, Func<JsonLine, LabelledQuestion> read) =>
        [.. JsonLines.Read(path, maxBytes, "question", example, read)];

    private static LabelledQuestion PartOf(JsonLine line) => new(DomainOf(line), TextOf(line), AcceptOf(line));

    private static string DomainOf(JsonLine line) => line.Has("domain") ? line.Name("domain") : "";

    private static string TextOf(JsonLine line) => line.Text(line.Has("q") && !line.Has("question") ? "q" : "question");

    private static string[] AcceptOf(JsonLine line) => [.. line.List("accept").Select(word => word.Trim())];
}
