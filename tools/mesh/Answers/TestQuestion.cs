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

    /// <summary>A reply to several parts has no one result, so it is searched for each.</summary>
    /// <inheritdoc cref="CheckedQuestion.IsRight"/>
    public bool IsRight(string reply, bool isCut = false) => Parts is [var only] ? only.IsRight(reply, isCut)
        : new Mentions(reply) is var mentions && Parts.All(part => part.Accept.Any(mentions.Affirms));

    /// <summary>Whether a reply that begins so is right however it goes on. Its last sentence does not count yet: it may end in a denial.</summary>
    public bool StaysRight(string beginning) => beginning.AsSpan().LastIndexOfAny(' ', '\n') is > 0 and var end
        && (beginning[end] == '\n' || beginning[end - 1] is '.' or '!')
        && Parts is not [{ NeedsWholeReply: true }] && IsRight(beginning[..end]);

    /// <inheritdoc cref="CheckedQuestion.Load"/>
    public static TestQuestion[] Load(string path) => [.. JsonLines.Read(path, MaxBytes, "question", Example, line => new TestQuestion(
        DomainOf(line), TextOf(line), [.. (line.Has("parts") ? line.Entries("parts") : [line]).Select(PartOf)]))];

    private static CheckedQuestion PartOf(JsonLine line) => new(DomainOf(line) ?? "", TextOf(line), [.. line.List("accept").Select(word => word.Trim())]);

    private static string? DomainOf(JsonLine line) => line.Has("domain") ? line.Name("domain") : null;

    private static string TextOf(JsonLine line) => line.Text(line.Has("q") && !line.Has("question") ? "q" : "question");
}
