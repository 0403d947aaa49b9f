using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;

namespace Mesh.Chat;

/// <summary>OpenAI's <c>prediction</c>: a text that the answer will probably repeat. Safe for concurrent use.</summary>
public sealed class Prediction(string text)
{
    public const string Field = "prediction";

    /// <summary>About as many characters as the longest answer has.</summary>
    public const int MaxLength = 1 << 19;

    private const int MaxParts = 4096;

    /// <summary>No vocabulary has this token, so drafts end before it.</summary>
    private const int Gap = int.MaxValue;

    private readonly ConcurrentDictionary<IVocabulary, Lazy<int[]>> _tokens = [];

    public string Text => text;

    /// <summary>Null: the request has none.</summary>
    /// <exception cref="ApiException">Invalid: it has another shape, or is too long.</exception>
    public static Prediction? Read(in JsonFields body)
    {
        if (body.Object(Field) is not { } fields)
            return null;
        // Mistral's clients leave the type out.
        _ = fields.Name("type", "content");
        var path = fields.Path("content");
        var text = !fields.TryGet("content", out var content) ? throw ApiErrors.Missing(path) : content.ValueKind switch
        {
            JsonValueKind.String => JsonFields.TextOf(content, path),
            JsonValueKind.Array => string.Concat(fields.Array("content", MaxParts)!.Value.EnumerateArray()
                .Select((part, i) => ReadPart(JsonFields.Of(part, $"{path}[{i}]")))),
            _ => throw ApiErrors.WrongType(path, "a string or an array of text parts", JsonFields.Kind(content)),
        };
        return text.Length <= MaxLength ? new(text) : throw ApiErrors.Invalid(path,
            $"Invalid '{path}': text too long. Expected at most {MaxLength} characters, but got {text.Length} instead.", "string_above_max_length");
    }

    /// <summary>
    /// The tokens to draft from, made once for all choices. A model may or may not keep CRLF, so such a text comes twice: first with LF alone.
    /// </summary>
    public ReadOnlyMemory<int> TokensOf(IVocabulary tokenizer) => _tokens.GetOrAdd(tokenizer, key => new(() => Encode(key))).Value;

    private static string ReadPart(JsonFields part) =>
        part.Name("type", "text") is null ? throw ApiErrors.Missing(part.Path("type")) : part.RequiredText("text", MaxLength);

    private int[] Encode(IVocabulary tokenizer)
    {
        var given = text.TrimStart('\uFEFF');
        var plain = given.Replace("\r\n", "\n");
        return plain.Length == given.Length ? tokenizer.EncodeInside(plain) : [.. tokenizer.EncodeInside(plain), Gap, .. tokenizer.EncodeInside(given)];
    }
}
