using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Operations;
using Mesh.Learning;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Governance.Changes;

/// <summary>Changes of what the mesh learns from feedback.</summary>
internal static class ProposeLearning
{
    private const string Own = "own";

    private static readonly Dictionary<string, LearningMethod> Methods =
        Enum.GetValues<LearningMethod>().ToDictionary(method => JsonNamingPolicy.SnakeCaseLower.ConvertName(method.ToString()));

    public static Command Learning(Terminal terminal)
    {
        var method = new Option<string?>("--method") { Description = $"Learning method; '{Own}' uses each router's setting." };
        method.AcceptOnlyFromAmong([.. Methods.Keys, Own]);
        var ignore = new Option<string?>("--ignore-since")
        { Description = "Ignore ratings from this time on.", HelpName = "time" };
        var count = new Option<string?>("--count-since") { Description = "Count ignored ratings again.", HelpName = "time" };
        var until = new Option<string?>("--until") { Description = "End of that period. Default: now.", HelpName = "time" };
        var command = new Verb("learning", "Change the learning method, or ignore a period's ratings.",
            "mesh propose learning --ignore-since 12h --reason 'a script sent ratings all night'") { method, ignore, count, until };
        var pool = new PoolOption(command);
        ProposalFlow.Attach(command, terminal, context => pool.ApplyAsync(Read(context.Arguments), context));
        return command;

        PoolOperation Read(ParseResult arguments)
        {
            var (now, end) = (terminal.Now, arguments.GetValue(until));
            return (arguments.GetValue(method), arguments.GetValue(ignore), arguments.GetValue(count)) switch
            {
                ({ } name, null, null) when end is null => new SetLearning(name == Own ? null : Methods[name]),
                (null, { } since, null) => new IgnoreFeedback(TimeOf(since, now), TimeOf(end, now)),
                (null, null, { } since) => new CountFeedback(TimeOf(since, now), TimeOf(end, now)),
                _ => throw ToolException.Usage("Specify exactly one of --method, --ignore-since and --count-since. --until requires one of the last two."),
            };
        }
    }

    /// <returns>Unix time in seconds.</returns>
    private static long TimeOf(string? text, long now) => text is null ? now : Times.Parse(text, now).ToUnixTimeSeconds();
}
