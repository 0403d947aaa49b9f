using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Mesh.Templates;

/// <summary>Finds the form of a model's calls: has the template write some, and looks at what is around their names and arguments.</summary>
/// <param name="render">A conversation's prompt, without the head of an answer; null where the template refuses.</param>
/// <param name="takesObjects">Arguments are an object, not a text.</param>
/// <param name="thoughts">Some templates write an empty thought before an answer, and none before a call, or the other way round.</param>
internal sealed partial class ToolCallProbe(Func<JsonArray, string?> render, Func<string, JsonNode> content, bool takesObjects, ThoughtMarks? thoughts)
{
    private const string Answer = "answer4711", Id = "call04711";
    private static readonly string[] Functions = ["first4711", "second4711"], Keys = ["alpha4711", "beta4711"], Values = ["one4711", "two4711"];

    /// <summary>Null where it shows no calls, or in a form that is not known here.</summary>
    public ToolCallForm? Find()
    {
        var plain = render([User(), new JsonObject { ["role"] = "assistant", ["content"] = content(Answer) }]) ?? "";
        var at = plain.IndexOf(Answer, StringComparison.Ordinal);
        if (at < 0)
            return null;
        var (head, end) = (plain[..at].TrimEnd(), plain[(at + Answer.Length)..].Trim());
        while (ThoughtMark(head.EndsWith) is { } mark)
            head = head[..^mark.Length].TrimEnd();
        if (Written(1, head, end) is not { } one)
            return null;
        var form = Read(one, Written(2, head, end));
        return form?.Literals is { } literals && Written(1, head, end, isReversed: true) == one ? form with { Literals = literals with { IsSorted = true } } : form;
    }

    /// <summary>What the template writes for so many calls, and nothing else of the conversation.</summary>
    private string? Written(int calls, string head, string end, bool isReversed = false)
    {
        foreach (var said in new[] { "", null })
            if (render([User(), Called(calls, said, isReversed)]) is { } text && text.Contains(Functions[calls - 1]) && text.StartsWith(head, StringComparison.Ordinal))
            {
                var written = text[head.Length..].Trim();
                while (ThoughtMark(written.StartsWith) is { } mark)
                    written = written[mark.Length..].TrimStart();
                if (end.Length > 0 && written.EndsWith(end, StringComparison.Ordinal))
                    written = written[..^end.Length].TrimEnd();
                return Ignored().Replace(written, "");
            }
        return null;
    }

    private string? ThoughtMark(Func<string, StringComparison, bool> isThere) =>
        thoughts is null ? null
        : Array.Find([thoughts.Opening, thoughts.Closing, thoughts.Answer], mark => mark.Length > 0 && isThere(mark, StringComparison.Ordinal));

    private static ToolCallForm? Read(string one, string? two)
    {
        if (one.Contains(Id) || Parts(one, 0) is not { } first)
            return null;
        if (one[..first.Name].EndsWith(" to=functions.", StringComparison.Ordinal) || one.StartsWith("to=functions.", StringComparison.Ordinal))
            return ToolCallForm.Channels;   // the template writes the same head in another order than the model
        if (one.AsSpan().Count(Functions[0]) > 1)
            return null;   // a form has one place for the name
        var between = two is not null && Parts(two, 0) is { } begin && Parts(two, 1) is { } next ? two[begin.End..next.Name] : null;
        var form = new ToolCallForm(one[..first.Name], one[(first.Name + Functions[0].Length)..first.Arguments], between, one[first.End..])
        {
            Parameters = first.Parameters,
            Literals = first.Literals,
        };
        return form with { Other = Habit(form) };
    }

    /// <summary>What models write now and then against their template: the first mark left out, or a type that OpenAI's form has.</summary>
    private static ToolCallForm? Habit(ToolCallForm form)
    {
        if (form is { Opening: "", Before: "{\"name\": \"" })
            return form with { Before = "{\"type\": \"function\", \"name\": \"" };
        var rest = form.Before[form.Opening.Length..].TrimStart();
        return form.Parameters is not null && rest.Length > 0 ? form with { Before = rest, Opening = rest } : null;
    }

    /// <summary>Where a call's name begins, and where its arguments begin and end.</summary>
    private static (int Name, int Arguments, int End, ParameterForm? Parameters, LiteralForm? Literals)? Parts(string text, int call)
    {
        var name = text.IndexOf(Functions[call], StringComparison.Ordinal);
        if (name < 0 || Places(text, name) is not [var key, var value, var otherKey, var otherValue])
            return null;
        var arguments = name + Functions[call].Length;
        if (Json().Match(text, arguments) is { Success: true } json)
            return (name, json.Groups["object"].Index, json.Index + json.Length, null, null);
        if (Literals().Match(text, arguments) is { Success: true } literals)
            return (name, arguments, arguments + literals.Length, null, new(literals.Groups["mark"] is { Success: true } mark ? mark.Value : null));
        // Each argument by itself, in marks: what is between the first's value and the second's name ends the one and begins the other.
        var (middle, between) = (text[(key + Keys[0].Length)..value], text[(value + Values[0].Length)..otherKey]);
        var start = text.LastIndexOf('<', key);
        if (start < arguments || !between.EndsWith(text[start..key], StringComparison.Ordinal))
            return null;
        var parameters = new ParameterForm(text[start..key], middle, between[..^(key - start)]);
        var end = otherValue + Values[1].Length;
        var isAlike = text[(otherKey + Keys[1].Length)..otherValue] == middle && text.AsSpan(end).StartsWith(parameters.After);
        return isAlike ? (name, start, end + parameters.After.Length, parameters, null) : null;
    }

    private static int[] Places(string text, int from) =>
        [.. new[] { Keys[0], Values[0], Keys[1], Values[1] }.Select(needle => text.IndexOf(needle, from, StringComparison.Ordinal)).TakeWhile(at => at >= 0)];

    private JsonObject User() => new() { ["role"] = "user", ["content"] = content("Hi") };

    private JsonObject Called(int count, string? said, bool isReversed) => new()
    {
        ["role"] = "assistant",
        ["content"] = said,
        ["tool_calls"] = new JsonArray([.. Functions.Take(count).Select(name => new JsonObject
        {
            ["id"] = Id,
            ["type"] = "function",
            ["function"] = new JsonObject { ["name"] = name, ["arguments"] = Arguments(isReversed) },
        })]),
    };

    private JsonNode Arguments(bool isReversed)
    {
        var (first, second) = isReversed ? (1, 0) : (0, 1);
        var arguments = new JsonObject { [Keys[first]] = Values[first], [Keys[second]] = Values[second] };
        return takesObjects ? arguments : arguments.ToJsonString();
    }

    /// <summary>The arguments as an object, right behind what follows the name.</summary>
    [GeneratedRegex("""\G[^{]*?(?<object>\{\s*"alpha4711":\s*"one4711",\s*"beta4711":\s*"two4711"\s*\})""")]
    private static partial Regex Json();

    /// <summary>The arguments right behind the name: as in Python, or as an object whose texts stand between marks.</summary>
    [GeneratedRegex("""\G(\(alpha4711=['"]one4711['"], ?beta4711=['"]two4711['"]\)|\{alpha4711:(?<mark><[^<>\s]+>)one4711\k<mark>,beta4711:\k<mark>two4711\k<mark>\})""")]
    private static partial Regex Literals();

    /// <summary>
    /// Ids of calls, which models need not make up: the answer gets others. Marks around the text before the calls, where there is none. And the mark that opens
    /// the result, which is an end token.
    /// </summary>
    [GeneratedRegex("""(,\s*"id":\s*"call04711")|("id":\s*"call04711",\s*)|(\[CALL_ID\]call04711)|(^<\|python_start\|><\|python_end\|>)|(<\|tool_response>$)""")]
    private static partial Regex Ignored();
}
