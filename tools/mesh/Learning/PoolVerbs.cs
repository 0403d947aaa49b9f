using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Learning;

/// <summary>Proposals about the members' pool, below <c>mesh learn</c>.</summary>
internal static class PoolVerbs
{
    /// <summary>All that governance gives at once.</summary>
    private const int Versions = 200;

    public static Command Round(Terminal terminal)
    {
        var command = new Verb("round", "Start a training round for the shared model.",
            "mesh learn round --reason 'a new expert' --wait");
        ProposalFlow.Attach(command, terminal, Operation (ParseResult _) => new StartRound());
        return command;
    }

    public static Command Undo(Terminal terminal)
    {
        var all = new Option<bool>("--all") { Description = "Undo all rounds." };
        var command = new Verb("undo", "Propose undoing the last training round.", "mesh learn undo --reason 'answers got worse'") { all };
        ProposalFlow.Attach(command, terminal, async context => new SetPool(context.Arguments.GetValue(all) ? null : await PreviousAsync(context)));
        return command;
    }

    public static Command Expel(Terminal terminal)
    {
        var (member, why) = (Member(), new Option<string>("--why") { Description = "What the member did.", Required = true });
        var command = new Verb("expel", "Propose excluding a member from the shared model.",
            "mesh learn expel lab --why 'its key was stolen' --reason 'they told us'") { member, why };
        ProposalFlow.Attach(command, terminal, arguments => new ExpelFromPool(arguments.GetValue(member)!, arguments.GetValue(why)!));
        return command;
    }

    public static Command Readmit(Terminal terminal)
    {
        var member = Member();
        var command = new Verb("readmit", "Propose readmitting an expelled member.", "mesh learn readmit lab --reason 'it has a new key'") { member };
        ProposalFlow.Attach(command, terminal, arguments => new ReadmitToPool(arguments.GetValue(member)!));
        return command;
    }

    /// <summary>What was in force when this pool came first. So a second undo goes further back, and not forward again.</summary>
    /// <param name="versions">Newest first.</param>
    internal static string? Previous(string pool, IReadOnlyList<VersionAnswer> versions) =>
        versions.LastOrDefault(v => v.After.Routing.Learning?.Pool == pool && v.Before.Routing.Learning?.Pool != pool) is { } first
            ? first.Before.Routing.Learning?.Pool
            : throw new ToolException(ExitCode.Refused,
                $"The shared model is older than the last {Versions} configuration versions. Use `mesh learn undo --all` to remove it.");

    private static async Task<string?> PreviousAsync(ProposalContext context)
    {
        var pool = context.Configuration.Routing.Learning?.Pool ?? throw new ToolException(ExitCode.Refused, "No shared model is in use, so there is no round to undo.");
        return Previous(pool, (await context.Client.GetAsync($"governance/history?limit={Versions}", AnswerJson.Default.HistoryAnswer, context.Cancellation)).History);
    }

    private static Argument<string> Member() => new("member") { Description = "Member name." };
}
