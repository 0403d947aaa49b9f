using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Chat.Tools;

/// <summary>A passage that a file search has given to a model. One that is read back from a conversation has only its file and number.</summary>
public sealed record FileSource(string FileId, string FileName, string Text) : SearchSource(FileId, FileName, Text)
{
    public int? Page { get; init; }

    public string? Heading { get; init; }

    public double Score { get; init; }

    public JsonElement? Attributes { get; init; }
}

/// <summary>The output of a file search as text, which clients send back. It has an entry for each passage, or one of two notes.</summary>
public static partial class FileResults
{
    /// <summary>The tool's name for the model, and in every API.</summary>
    public const string Name = "file_search";

    public const string Nothing = "The search of the documents found nothing.";

    /// <summary>Between two entries.</summary>
    public const string Gap = "\n\n";

    /// <summary>Each line of the passage is quoted, so none can pass for the head of an entry.</summary>
    public static string Entry(FileSource source)
    {
        string?[] place = [source.FileName, source.Page is { } page ? $"page {page}" : null, source.Heading];
        string[] heads = [$"[{source.Number}] {string.Join(", ", place.OfType<string>())}", $"File {source.FileId}: {source.FileName}"];
        return $"{string.Join('\n', heads.Select(head => head.ReplaceLineEndings(" ")))}\n> {source.Text.ReplaceLineEndings("\n> ")}";
    }

    /// <summary>Stands for passages that the model no longer reads, and keeps their numbers from being used again.</summary>
    public static string Gone(int lastNumber) => $"The passages up to number {lastNumber} are no longer in the conversation.";

    public static bool IsGone(string output) => GoneNote().IsMatch(output);

    public static IEnumerable<(FileSource Source, string Entry)> EntriesIn(string output) => Entries().Matches(output).Select(entry =>
        (new FileSource(entry.Groups["id"].Value, entry.Groups["name"].Value, "") { Number = NumberOf(entry) }, entry.Value));

    /// <summary>0 where the search found nothing.</summary>
    public static int LastNumberIn(string output) =>
        GoneNote().Matches(output).Concat(Entries().Matches(output)).Select(NumberOf).DefaultIfEmpty().Max();

    /// <summary>The indexes of the turns that have such an output. A client's own tool may have the same name.</summary>
    public static IEnumerable<int> In(IReadOnlyList<ChatTurn> turns)
    {
        var searches = turns.SelectMany(turn => turn.Calls).Where(call => call.Name == Name).Select(call => call.Id).ToHashSet();
        return searches.Count == 0 ? [] : Enumerable.Range(0, turns.Count)
            .Where(i => turns[i] is { CallId: { } id, Content: var output, Images: [] }
            && searches.Contains(id) && (output == Nothing || IsGone(output) || Entries().IsMatch(output)));
    }

    /// <summary>What a model reads of an output. A file's id would only cost it tokens.</summary>
    public static string WithoutIds(string output) => IdLine().Replace(output, "");

    private static int NumberOf(Match match) => int.Parse(match.Groups["n"].ValueSpan, null);

    [GeneratedRegex(@"(?<=\A|\n\n)\[(?<n>[0-9]{1,5})\] .*\nFile (?<id>[\w-]{1,64}): (?<name>.*)(?:\n>.*)+")]
    private static partial Regex Entries();

    [GeneratedRegex(@"\nFile [\w-]{1,64}: .*")]
    private static partial Regex IdLine();

    [GeneratedRegex(@"\AThe passages up to number (?<n>[0-9]{1,5}) are no longer in the conversation\.\z")]
    private static partial Regex GoneNote();
}
