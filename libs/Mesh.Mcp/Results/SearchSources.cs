using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Mesh.Mcp.Results;

/// <summary>Finds the sources in a search's result. MCP has no standard form for them.</summary>
internal static partial class SearchSources
{
    public const int MaxSources = 20, MaxUrlLength = 2000, MaxTitleLength = 200, MaxSnippetLength = 600;
    private static readonly string[] Urls = ["url", "link", "href", "uri"], Titles = ["title", "name"];
    private static readonly string[] Snippets = ["snippet", "description", "content", "summary", "body", "text"];

    public static SearchSource[] OfJson(JsonNode? results) => Tidy(InJson(results));

    /// <summary>The first of these forms that has any source counts.</summary>
    public static SearchSource[] OfTool(JsonObject result)
    {
        var texts = ResultText.BlocksOf(result).Select(block => $"{(block["resource"] as JsonObject ?? block)["text"]}").ToArray();
        IEnumerable<SearchSource>[] forms =
        [
            InJson(result["structuredContent"]),
            texts.SelectMany(text => InJson(Parse(text))),
            ResultText.BlocksOf(result).Where(block => $"{block["type"]}" == "resource_link").SelectMany(InJson),
            texts.SelectMany(InLabelledLines),
            texts.SelectMany(InProse),
        ];
        return forms.Select(Tidy).FirstOrDefault(sources => sources.Length > 0) ?? [];
    }

    public static JsonNode? Parse(string text)
    {
        try
        {
            return JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false });
        }
        catch (Exception fault) when (fault is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private static IEnumerable<SearchSource> InJson(JsonNode? node) => node switch
    {
        JsonObject item when First(item, Urls) is { Length: > 0 } url => [new(url, First(item, Titles), First(item, Snippets))],
        JsonObject item when item["results"] is JsonArray results => InJson(results),
        JsonObject item => item.SelectMany(field => InJson(field.Value)),
        JsonArray items => items.SelectMany(InJson),
        _ => [],
    };

    private static string First(JsonObject item, string[] names) =>
        names.Select(name => item[name] is JsonValue value ? $"{value}" : "").FirstOrDefault(text => text.Length > 0) ?? "";

    /// <summary>Lines such as "Title: …" and "URL: …", in any order. A second title or address begins the next source. "1. …" above an address is a title.</summary>
    private static IEnumerable<SearchSource> InLabelledLines(string text)
    {
        JsonArray items = [];
        foreach (var line in LabelledLine().Matches(text).Take(100 * MaxSources))
        {
            var label = line.Groups[1].Success ? line.Groups[1].Value.ToLowerInvariant() : "title";
            if (items.Count == 0 || (label is "title" or "url" && items[^1]![label] is not null))
                items.Add(new JsonObject());
            items[^1]![label] ??= line.Groups[2].Value;
        }
        return InJson(items);
    }

    /// <summary>Markdown's links, and plain addresses. The snippet is the text up to the next one.</summary>
    private static IEnumerable<SearchSource> InProse(string text)
    {
        for (Match link = Link().Match(text), next; link.Success; link = next)
        {
            next = link.NextMatch();
            var after = text[(link.Index + link.Length)..(next.Success ? next.Index : text.Length)];
            yield return new(link.Groups[2].Value.TrimEnd('.', ',', ';', ':', '!', '?'), link.Groups[1].Value, after.TrimStart(')', ':', ' ', '-'));
        }
    }

    private static SearchSource[] Tidy(IEnumerable<SearchSource> sources) => [.. sources.Select(Tidy).OfType<SearchSource>().DistinctBy(source => source.Url).Take(MaxSources)];

    private static SearchSource? Tidy(SearchSource source) =>
        Uri.TryCreate(source.Url, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", AbsoluteUri.Length: <= MaxUrlLength }
            ? new(url.AbsoluteUri, Line(string.IsNullOrWhiteSpace(source.Title) ? url.Host : source.Title, MaxTitleLength), Line(source.Snippet, MaxSnippetLength))
            : null;

    private static string Line(string text, int length) =>
        ResultText.Cut(string.Join(' ', ResultText.Cut(text, 4 * length).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)), length);

    [GeneratedRegex(@"^(?:[ \t*\d.-]*(title|url|snippet|description|content|summary|text)\**:\**|\d+\.(?=.*\n[ \t]*url:))[ \t]*(.+)",
        RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex LabelledLine();

    [GeneratedRegex(@"(?:\[([^\[\]\n]{1,200})\]\()?(https?://(?:[^\s<>""()\[\]]|\([^\s()]{0,200}\))+)", RegexOptions.IgnoreCase)]
    private static partial Regex Link();
}
