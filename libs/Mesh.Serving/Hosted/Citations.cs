using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Mesh.Serving.Hosted;

/// <param name="Start">In Unicode code points, as <paramref name="End"/> is, which lies behind the mark.</param>
public sealed record Citation(SearchSource Source, int Start, int End);

/// <summary>How a model reads the results of searches, and where its answer points to them.</summary>
public static partial class Citations
{
    /// <summary>Between two entries.</summary>
    public const string Gap = "\n\n";

    /// <param name="number">From 1, through all searches of a request.</param>
    public static string Entry(SearchSource source, int number) => $"[{number}] {source.Title}\n{source.Url}\n{source.Snippet}".TrimEnd();

    /// <summary>The numbers in brackets, and the addresses, that belong to a real result. Any other is no citation.</summary>
    public static IEnumerable<Citation> In(string text, IReadOnlyList<SearchSource> sources)
    {
        var (read, before) = (0, 0);
        foreach (var mark in sources.Count == 0 ? [] : Marks().Matches(text).AsEnumerable())
        {
            (read, before) = (mark.Index, before + Length(text[read..mark.Index]));
            var address = mark.Value.TrimEnd('.', ',', ';', ':', '!', '?', '*');
            if (mark.Groups["n"].Captures is { Count: > 0 } numbers)
                foreach (var number in numbers.Select(one => int.Parse(one.ValueSpan, null)).Where(one => one >= 1 && one <= sources.Count))
                    yield return new(sources[number - 1], before, before + mark.Length);
            else if (sources.FirstOrDefault(source => address == source.Url || address == $"{source.Url})") is { } source)
                yield return new(source, before, before + Length(source.Url));
        }
    }

    private static int Length(string text) => text.EnumerateRunes().Count();

    [GeneratedRegex("""\[(?<n>[0-9]{1,3})(?:, ?(?<n>[0-9]{1,3})){0,9}\]|https?://[^\s<>"\[\]]+""")]
    private static partial Regex Marks();
}
