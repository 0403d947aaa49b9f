using System.Text.RegularExpressions;

namespace Mesh.Templates;

/// <summary>How a model writes calls of functions: the texts around each name and its arguments.</summary>
/// <param name="Before">From the start of the first call to its function's name.</param>
/// <param name="AfterName">From there to the arguments.</param>
/// <param name="Between">From the arguments to the name of the next call; null where an answer has one call.</param>
/// <param name="After">From the last arguments to the end.</param>
public sealed partial record ToolCallForm(string Before, string AfterName, string? Between, string After)
{
    /// <summary>What most open models were trained on.</summary>
    public static ToolCallForm Hermes { get; } =
        new("<tool_call>\n{\"name\": \"", "\", \"arguments\": ", "}\n</tool_call>\n<tool_call>\n{\"name\": \"", "}\n</tool_call>");

    /// <summary>A call as a message of its own, to the function and not to the user, in models with channels.</summary>
    public static ToolCallForm Channels { get; } = new("<|channel|>commentary to=functions.", " <|constrain|>json<|message|>", null, "")
    {
        Opening = "<|channel|>commentary to=functions.",
        Other = new(" to=functions.", "<|channel|>commentary json<|message|>", null, "") { Opening = " to=functions." },
    };

    /// <summary>A list of Python calls, as LFM2 writes it.</summary>
    public static ToolCallForm Python { get; } = new("<|tool_call_start|>[", "", ", ", "]<|tool_call_end|>") { Literals = new(Quote: null) };

    /// <summary>A second form that the model may choose; null in most.</summary>
    public ToolCallForm? Other { get; init; }

    /// <summary>Around each argument; null where the arguments are one object.</summary>
    public ParameterForm? Parameters { get; init; }

    /// <summary>The notation of that object; null for JSON.</summary>
    public LiteralForm? Literals { get; init; }

    /// <summary>The mark by which a call is told from text; empty where a call is the whole answer.</summary>
    public string Opening { get => field ?? Mark().Match(Before).Value; init; }

    /// <summary>Every mark in it; some may be control tokens.</summary>
    public IEnumerable<string> Marks => MarksIn($"{Before}\n{AfterName}\n{Between}\n{After}\n{Literals?.Quote}");

    /// <summary>What looks like a token of its own.</summary>
    public static IEnumerable<string> MarksIn(string markup) => Marked().Matches(markup).Select(m => m.Value).Distinct();

    [GeneratedRegex(@"^(<[^<>\s]+>|\[[A-Z_]+\])")]
    private static partial Regex Mark();

    [GeneratedRegex(@"<[^<>\s]+>|\[[A-Z_]+\]")]
    private static partial Regex Marked();
}

/// <summary>An argument that is written by itself: a text as it is, any other value as JSON.</summary>
/// <param name="Before">From the end of what came before it to its name.</param>
public sealed record ParameterForm(string Before, string AfterName, string After);

/// <summary>Arguments in a notation like JSON's, with keys that have no quotes.</summary>
/// <param name="Quote">The mark on both sides of a text without escapes, as in <c>{a:MARKxMARK}</c>. Null for Python's <c>(a="x")</c>.</param>
/// <param name="IsSorted">Keys come in alphabetical order.</param>
public sealed record LiteralForm(string? Quote, bool IsSorted = false);
