using Mesh.Tool.Texts;

namespace Mesh.Tool.Learning;

/// <summary>The feedback that a command line names: what meets all of these.</summary>
/// <param name="Person">The name of an API key.</param>
/// <param name="IsAll">Everybody's.</param>
internal sealed record FeedbackChoice(string? Person, bool IsAll, string? Completion, DateTimeOffset? Since, DateTimeOffset? Until)
{
    private const int LongestName = 256;

    /// <summary>For the routes under <c>mesh/learning</c>; empty where nothing is named.</summary>
    public string Query
    {
        get
        {
            (string Name, string? Value)[] parts =
                [("person", Person), ("all", IsAll ? "true" : null), ("completion_id", Completion), ("since", Text(Since)), ("until", Text(Until))];
            var query = string.Join('&', parts.Where(part => part.Value is not null).Select(part => $"{part.Name}={Uri.EscapeDataString(part.Value!)}"));
            return query.Length == 0 ? "" : "?" + query;
        }
    }

    /// <summary>As "the feedback of 'ann' since 2030-01-31T00:00:00Z".</summary>
    public string Words => (IsAll ? "everybody's feedback" : Person is null ? "your feedback" : $"the feedback of '{Person}'")
        + (Completion is null ? "" : $" on {Completion}") + (Since is null ? "" : $" since {Text(Since)}") + (Until is null ? "" : $" until {Text(Until)}");

    /// <exception cref="ToolException">A name or a time is wrong, or they do not go together.</exception>
    public static FeedbackChoice Of(string? person, bool isAll, string? completion, string? since, string? until, long now)
    {
        if (isAll && person is not null)
            throw ToolException.Usage("--person and --all cannot be used together.");
        // An empty variable of a script must not name more than was meant.
        if (person is { Length: 0 or > LongestName } || completion is { Length: 0 or > LongestName })
            throw ToolException.Usage($"A person's name and a completion's ID must have 1 to {LongestName} characters.");
        var choice = new FeedbackChoice(person, isAll, completion, since is null ? null : Times.Parse(since, now), until is null ? null : Times.Parse(until, now));
        return choice.Since > choice.Until ? throw ToolException.Usage($"The period ends before it begins: since {Text(choice.Since)}, until {Text(choice.Until)}.") : choice;
    }

    private static string? Text(DateTimeOffset? time) => time is { } known ? Times.Text(known) : null;
}
