using System.Text.RegularExpressions;
using Mesh.Chat.Turns;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Features.Attachments;

/// <summary>What a model reads for an attached file.</summary>
internal static partial class FilePrompt
{
    public static string Whole(LoadedFile file) => file.Document is not { Text: var text } ? $"{Head(file)}\n"
        : Head(file) + Fenced(!text.Contains('\f') ? text
            : string.Join("\n\n", text.TrimEnd('\f').Split('\f').Select((page, i) => $"[Page {i + 1}]\n{page.Trim('\n')}")));

    public static string Excerpts(LoadedFile file, IEnumerable<Passage> passages) =>
        $"{Head(file)}This file is too long, so these are only excerpts.\n{Fenced(string.Join("\n\n", passages.Select(Excerpt)))}";

    public static string Excerpt(Passage passage) => passage switch
    {
        { Page: 0, Heading: "" } => "[...]",
        { Page: 0 } => $"[{passage.Heading}]",
        { Heading: "" } => $"[Page {passage.Page}]",
        _ => $"[Page {passage.Page}, {passage.Heading}]",
    } + $"\n{passage.Text}";

    /// <summary>Stands for a file whose excerpts come with a later question.</summary>
    public static string Mention(LoadedFile file) => $"File: {OneLine(file.Name)}\n\n";

    /// <summary>The turn with a text in the place of each file. Its images keep their places.</summary>
    /// <param name="first">Stands before all else.</param>
    public static ChatTurn Place(ChatTurn turn, Func<SentFile, string> textOf, string first = "")
    {
        if (first.Length == 0 && !turn.Images.Any(part => part.Source is SentFile))
            return turn;
        string[] said = [.. ImagePart.Split(turn.Content, turn.Images)];
        var content = TurnContent.Concat(turn.Images.SelectMany((part, i) => new[] { Placed(part, said[i]), TurnContent.Of(said[i + 1]) })
            .Prepend(TurnContent.Of(first + said[0])));
        return turn with { Content = content.Text, Images = content.Images, WithoutFiles = string.Join(' ', said).Trim() };

        TurnContent Placed(ImagePart part, string before) => part.Source is SentFile file
            ? TurnContent.Of((before.Length > 0 ? "\n\n" : "") + textOf(file))
            : new(turn.Content.Substring(part.Start, part.Length), [part with { Start = 0 }]);
    }

    private static string Head(LoadedFile file) => $"File: {OneLine(file.Name)}\n"
        + (file.Sent.Context is { Length: > 0 } context ? $"Context: {OneLine(context)}\n" : "")
        + (file.Warning is { } warning ? $"[{OneLine(warning)}]\n" : "");

    /// <summary>The fence is longer than any in the text, so the text cannot end it.</summary>
    private static string Fenced(string text)
    {
        var longest = 2;
        foreach (var run in Fence().EnumerateMatches(text))
            longest = Math.Max(longest, run.Length);
        var fence = new string('`', longest + 1);
        return $"{fence}\n{text.AsSpan().TrimEnd('\n')}\n{fence}\n\n";
    }

    private static string OneLine(string text) => Blanks().Replace(text, " ");

    [GeneratedRegex("`{3,}")]
    private static partial Regex Fence();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
