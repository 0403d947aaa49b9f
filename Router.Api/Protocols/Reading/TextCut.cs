using Mesh.Chat.Text;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Router.Api.Protocols.Reading;

/// <summary>How a text to embed or to rank is shortened. The tokens that the model puts around a text always stay.</summary>
/// <param name="MaxTokens">Of all that the model reads at once. Its context is the limit anyway.</param>
/// <param name="KeepsEnd">The start goes instead of the end.</param>
internal sealed record TextCut(int MaxTokens = int.MaxValue, bool KeepsEnd = false)
{
    public int MaxDocumentTokens { get; init; } = int.MaxValue;
    public int MaxQueryTokens { get; init; } = int.MaxValue;

    /// <summary>The fields that need the model's tokens. Of a text for another server, the mesh cuts only the end that does not fit.</summary>
    public IReadOnlyList<string> NotForServers { get; init; } = [];

    /// <summary>As Ollama, vLLM, TEI, Cohere and Voyage ask for it. Null: a text that is too long is refused.</summary>
    /// <param name="otherwise">Whether texts are cut where the request does not say.</param>
    public static TextCut? Read(JsonFields body, bool isRanking, bool otherwise = false)
    {
        var counted = new List<string>();
        var (most, ofDocument, ofQuery) = (Limit("truncate_prompt_tokens"), isRanking ? Limit("max_tokens_per_doc") : null,
            isRanking ? Limit("max_tokens_per_query") : null);
        var word = Switches.OneOf(body, "truncate", "start", "end", "none");
        var isAsked = word is not null ? word != "none" : Switches.Read(body, "truncate") ?? Switches.Read(body, "truncation") ?? otherwise;
        if (!isAsked && (most ?? ofDocument ?? ofQuery) is null)
            return null;
        var side = word == "start" ? "truncate"
            : Array.Find(["truncation_side", "truncation_direction"], name => Switches.OneOf(body, name, "left", "right") == "left");
        return new(most ?? int.MaxValue, side is not null)
        {
            MaxDocumentTokens = ofDocument ?? int.MaxValue,
            MaxQueryTokens = ofQuery ?? int.MaxValue,
            NotForServers = side is null ? counted : [.. counted, side],
        };

        // -1 means the model's context, and 0 no limit.
        int? Limit(string name)
        {
            var limit = IgnoredFields.Count(new(body, name), -1);
            if (limit > 0)
                counted.Add(name);
            return limit switch { < 0 => int.MaxValue, 0 => null, _ => limit };
        }
    }

    /// <summary>A text that the model reads alone.</summary>
    /// <param name="maxOwn">Of the text's own tokens.</param>
    public int[] Apply(int[] tokens, ITokenizer tokenizer, int context, int maxOwn = int.MaxValue)
    {
        if (tokens.Length <= Math.Min(Math.Min(MaxTokens, context), maxOwn))
            return tokens;
        var added = tokenizer.Encode("", addSpecial: true);
        var (head, tail) = (added is [var first, ..] && first == tokens[0] ? 1 : 0, added is [.., var last] && last == tokens[^1] ? 1 : 0);
        var own = tokens.Length - head - tail;
        return Shorten(tokens, head, own, Math.Min(maxOwn, Math.Min(MaxTokens, context) - head - tail));
    }

    /// <summary>A query and a document as a reranker reads them. The query is cut only where it would take more than half of the room.</summary>
    /// <param name="pair">Both, whole.</param>
    public int[] ApplyToPair(int[] pair, string query, string document, ITokenizer tokenizer, int context)
    {
        var limit = Math.Min(MaxTokens, context);
        if (pair.Length <= Math.Min(limit, Math.Min(MaxDocumentTokens, MaxQueryTokens)))
            return pair;
        var (asked, read) = (tokenizer.Encode(query), tokenizer.Encode(document));
        var room = limit - (pair.Length - asked.Length - read.Length);
        var ofDocument = Math.Min(read.Length, MaxDocumentTokens);
        var ofQuery = Math.Min(Math.Min(asked.Length, MaxQueryTokens), Math.Max(room - ofDocument, room / 2));
        pair = Shorten(pair, pair.AsSpan().LastIndexOf(read), read.Length, Math.Min(ofDocument, room - ofQuery));
        return Shorten(pair, pair.AsSpan().IndexOf(asked), asked.Length, ofQuery);
    }

    /// <summary>Keeps at least one token of the part that begins at <paramref name="start"/>.</summary>
    private int[] Shorten(int[] tokens, int start, int length, int kept)
    {
        kept = Math.Max(kept, 1);
        if (start < 0 || length <= kept)
            return tokens;
        var from = KeepsEnd ? start : start + kept;
        return [.. tokens.AsSpan(0, from), .. tokens.AsSpan(from + length - kept)];
    }
}
