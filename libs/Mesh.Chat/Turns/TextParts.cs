using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Turns;

/// <summary>Where a text stands in a request.</summary>
public enum TextPlace
{
    History,

    /// <summary>What a model or a tool wrote earlier. The user cannot mend it, so nothing in it is refused.</summary>
    Agent,
    /// <summary>See <see cref="Attachments.QuestionIn"/>.</summary>
    Question,
    System,

    /// <summary>Each of its parts is a paragraph.</summary>
    Document,
}

/// <summary>Reads what a speaker said: a string, or an array of parts that each hold one or an image.</summary>
public static partial class TextParts
{
    private const int Most = 256;

    /// <param name="required">Otherwise it may be left out, and an array without parts says the same as none: a tool that found nothing.</param>
    /// <param name="types">Types of part that are text. A <c>refusal</c> holds it under that name, all others under <c>text</c>.</param>
    public static TurnContent Read(in JsonFields owner, string name, bool required, TextPlace place, params string[] types)
    {
        var path = owner.Path(name);
        if (!owner.TryGet(name, out var content))
            return required ? throw ApiErrors.Missing(path) : TurnContent.Of("");
        return content.ValueKind switch
        {
            not JsonValueKind.String when place == TextPlace.Agent => AgentParts.Read(content, path),
            JsonValueKind.String => Said(JsonFields.TextOf(content, path), place),
            JsonValueKind.Array => TurnContent.Concat(owner.Array(name, Most, minimum: required ? 1 : 0)!.Value.EnumerateArray()
                .Select((part, i) => ReadPart(part, $"{path}[{i}]", place, types))),
            _ => throw ApiErrors.WrongType(path, "a string or an array of content parts", JsonFields.Kind(content)),
        };
    }

    /// <summary>One text behind the other; null where both are missing.</summary>
    public static string? Joined(string? first, string? second, string between = "\n") => first is null || second is null ? first ?? second : first + between + second;

    private static TurnContent ReadPart(JsonElement element, string path, TextPlace place, string[] types)
    {
        var part = JsonFields.Of(element, path);
        var type = part.RequiredText("type");
        if (types.Contains(type))
            return Said(part.RequiredText(type == "refusal" ? type : "text"), place);
        return Attachments.Read(part, type, place == TextPlace.Question, around: "\n") ?? throw ApiErrors.Invalid($"{path}.type",
            $"Invalid value for '{path}.type': '{(type.Length <= 64 ? type : type[..64])}'. Supported values are: {string.Join(", ", types.Select(t => $"'{t}'"))}.");
    }

    private static TurnContent Said(string text, TextPlace place) => TurnContent.Of(place switch
    {
        TextPlace.System => text[BillingLine().Match(text).Length..],
        TextPlace.Document => $"{text}\n\n",
        _ => text,
    });

    /// <summary>Claude Code puts this first, with a checksum that differs in every request. No prompt would begin as the one before did.</summary>
    [GeneratedRegex(@"^x-anthropic-billing-header:(?> *[\w-]+=[^;\s]*;?)* *\r?\n?")]
    private static partial Regex BillingLine();
}
