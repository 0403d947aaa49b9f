using Mesh.Tool.Learning;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Answers;

/// <summary>One line of a questions file, which may ask several things at once.</summary>
/// <param name="Domain">Null where the file names none.</param>
/// <param name="Parts">Each as it would be asked alone. A question without parts is its own only one.</param>
internal sealed record TestQuestion(string? Domain, string Question, CheckedQuestion[] Parts)
{
    private const int MaxBytes = 16 << 20;
    private const string Example = """{"question": "What is 17 + 25?", "accept": ["42"]}""";

    public bool IsRight(string reply) => Parts.All(part => part.IsRight(reply));

    /// <summary>Whether a reply that begins so is right however it goes on. Its last word does not count yet: 4 may become 42.</summary>
    public bool StaysRight(string beginning) => IsRight(beginning[..(beginning.AsSpan().LastIndexOfAny(' ', '\n') + 1)]);

    /// <inheritdoc cref="CheckedQuestion.Load"/>
    public static TestQuestion[] Load(string path) => [.. JsonLines.Read(path, MaxBytes, "question", Example, line => new TestQuestion(
        DomainOf(line), TextOf(line), [.. (line.Has("parts") ? line.Entries("parts") : [line]).Select(PartOf)]))];

    private static CheckedQuestion PartOf(JsonLine line) => new(DomainOf(line) ?? "", TextOf(line), [.. line.List("accept").Select(word => word.Trim())]);

    private static string? DomainOf(JsonLine line) => line.Has("domain") ? line.Name("domain") : null;

    private static string TextOf(JsonLine line) => line.Text(line.Has("q") && !line.Has("question") ? "q" : "question");
}
