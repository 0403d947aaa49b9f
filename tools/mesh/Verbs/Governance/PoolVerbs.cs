using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance;

namespace Mesh.Tool.Verbs.Governance;

/// <summary>Proposals about the members' pool, below <c>mesh learn</c>.</summary>
internal static class PoolVerbs
{
    /// <summary>All that governance gives at once.</summary>
    private const int Versions = 200;

    public static Command Round(Terminal terminal)
    {
        var command = new Verb("round", "Has governance collect the members' sums, try them, and put their pool before the approvers.",
            "mesh learn round --reason 'a new expert' --wait");
        ProposalFlow.Attach(command, terminal, Operation (ParseResult _) => new StartRound());
        return command;
    }

    public static Command Undo(Terminal terminal)
    {
        var all = new Option<bool>("--all") { Description = "Goes back to no pool at all." };
        var command = new Verb("undo", "Proposes to go back to the pool that was in force before the last round.", "mesh learn undo --reason 'answers got worse'") { all };
        ProposalFlow.Attach(command, terminal, async context => new SetPool(context.Arguments.GetValue(all) ? null : await PreviousAsync(context)));
        return command;
    }

    public static Command Expel(Terminal terminal)
    {
        var (member, why) = (Member(), new Option<string>("--why") { Description = "What the member did.", Required = true });
        var command = new Verb("expel", "Proposes to subtract a member's sums from the pool and to keep it out of rounds.",
            "mesh learn expel lab --why 'its key was stolen' --reason 'they told us'") { member, why };
        ProposalFlow.Attach(command, terminal, arguments => new ExpelFromPool(arguments.GetValue(member)!, arguments.GetValue(why)!));
        return command;
    }

    public static Command Readmit(Terminal terminal)
    {
        var member = Member();
        var command = new Verb("readmit", "Proposes to let an expelled member count again.", "mesh learn readmit lab --reason 'it has a new key'") { member };
        ProposalFlow.Attach(command, terminal, arguments => new ReadmitToPool(arguments.GetValue(member)!));
        return command;
    }

    /// <summary>What was in force when this pool came first. So a second undo goes further back, and not forward again.</summary>
    /// <param name="versions">Newest first.</param>
    internal static string? Previous(string pool, IReadOnlyList<VersionAnswer> versions) =>
        versions.LastOrDefault(v => v.After.Routing.Learning?.Pool == pool && v.Before.Routing.Learning?.Pool != pool) is { } first
            ? first.Before.Routing.Learning?.Pool
            : throw new ToolException(ExitCode.Refused,
                $"The pool is older than the last {Versions} versions of the configuration. `mesh learn undo --all` goes back to no pool.");

    private static async Task<string?> PreviousAsync(ProposalContext context)
    {
        var pool = context.Configuration.Routing.Learning?.Pool ?? throw new ToolException(ExitCode.Refused, "No pool is in force, so there is no round to undo.");
        return Previous(pool, (await context.Client.GetAsync($"governance/history?limit={Versions}", AnswerJson.Default.HistoryAnswer, context.Cancellation)).History);
    }

    private static Argument<string> Member() => new("member") { Description = "The member's name, as the report of a round shows it." };
}
