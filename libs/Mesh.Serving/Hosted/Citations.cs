using System.Text.RegularExpressions;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Hosted;

/// <param name="Start">In Unicode code points, as <paramref name="End"/> is, which lies behind the mark.</param>
public sealed record Citation(SearchSource Source, int Start, int End);

/// <summary>How a model reads the results of searches, and where its answer points to them. A number means one source in a conversation.</summary>
public static partial class Citations
{
    /// <summary>Between two entries.</summary>
    public const string Gap = "\n\n";

    /// <summary>A higher number in an answer, such as a year, is not kept free.</summary>
    private const int MaxMark = 999;

    public static string Entry(SearchSource source) => $"[{source.Number}] {source.Title}\n{source.Url}\n{source.Snippet}".TrimEnd();

    /// <summary>The entries of a conversation's web searches. Every API sends those back as text.</summary>
    public static IEnumerable<SearchSource> SourcesIn(IReadOnlyList<ChatTurn> turns)
    {
        var searches = turns.SelectMany(turn => turn.Calls).Where(call => call.Name == SearchChoice.Name).Select(call => call.Id).ToHashSet();
        return from turn in turns
               where turn.CallId is { } id && searches.Contains(id)
               from entry in Entries().Matches(turn.Content)
               where entry.Groups["snippet"].Value != HostedCall.CutNote
               select new SearchSource(entry.Groups["url"].Value, entry.Groups["title"].Value, entry.Groups["snippet"].Value)
               {
                   Number = int.Parse(entry.Groups["n"].ValueSpan, null),
               };
    }

    /// <summary>The highest number that has a meaning already. The marks of answers count too, since many clients send back only those.</summary>
    public static int LastNumberIn(IReadOnlyList<ChatTurn> turns) => turns.Where(turn => turn.Role == "assistant")
        .SelectMany(turn => CitationMarks.In(turn.Content)).Select(mark => mark.Number).Where(number => number <= MaxMark)
        .Concat(SourcesIn(turns).Select(source => source.Number))
        .Concat(FileResults.In(turns).Select(i => FileResults.LastNumberIn(turns[i].Content))).DefaultIfEmpty().Max();

    /// <summary>The marks that belong to a real result. Any other is no citation.</summary>
    public static IEnumerable<Citation> In(string text, IReadOnlyList<SearchSource> sources)
    {
        var (byNumber, byUrl) = (sources.ToLookup(source => source.Number), sources.ToLookup(source => source.Url));
        var (read, before) = (0, 0);
        foreach (var mark in sources.Count == 0 ? [] : CitationMarks.In(text))
        {
            (read, before) = (mark.Start, before + Length(text[read..mark.Start]));
            if ((mark.Address is { } address ? At(address) : Numbered(mark.Number)) is { } source)
                yield return new(source, before, before + (mark.Number == 0 ? Length(source.Url) : mark.Length));
        }

        // Conversations from before format 49 can have one number for two pages.
        SearchSource? Numbered(int number) => byNumber[number].DistinctBy(source => source.Url).Take(2).ToList() is [var only] ? only : null;

        // What closes a link or a sentence may also be the end of the address.
        SearchSource? At(string address) => Enumerable.Range(0, Math.Min(8, address.Length - address.TrimEnd([.. ".,;:!?*_')"]).Length) + 1)
            .SelectMany(cut => byUrl[address[..^cut]]).FirstOrDefault();
    }

    private static int Length(string text) => text.EnumerateRunes().Count();

    [GeneratedRegex(@"(?<=\A|\n\n)\[(?<n>[0-9]{1,5})\] (?<title>.*)\n(?<url>(?:https?|file)://\S+)(?:\n(?<snippet>.+))?")]
    private static partial Regex Entries();
}
