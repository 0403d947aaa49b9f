using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Status;

/// <summary><c>mesh phase</c>: how far the mesh is, or a proposal to go to another phase.</summary>
internal static class PhaseVerb
{
    public static Command Create(Terminal terminal)
    {
        var phase = new Argument<int?>("phase") { Description = "0: one expert; 1: uniform mix; 2: learned gate; 3: continual learning.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Verb("phase", "Show the phase, or propose another.", "mesh phase 2 --reason 'the gate is trained'") { phase };
        var pool = new PoolOption(command);
        var flow = new ProposalFlow(command, terminal);
        command.Does(terminal, (arguments, cancellationToken) => arguments.GetValue(phase) is { } wanted
            ? flow.ProposeAsync(arguments, context => pool.ApplyAsync(new SetPhase(wanted), context), cancellationToken)
            : ShowAsync(terminal, flow.Mesh, pool, arguments, cancellationToken));
        return command;
    }

    /// <summary>The same below <c>mesh propose</c>.</summary>
    public static Command Propose(Terminal terminal)
    {
        var phase = new Argument<int>("phase") { Description = "0 to 3." };
        var command = new Verb("phase", "Change the phase.", "mesh propose phase 2 --reason 'the gate is trained'") { phase };
        var pool = new PoolOption(command);
        ProposalFlow.AttachChecked(command, terminal, context => pool.ApplyAsync(new SetPhase(context.Arguments.GetValue(phase)), context));
        return command;
    }

    private static async Task<int> ShowAsync(Terminal terminal, MeshOptions mesh, PoolOption pool, ParseResult arguments, CancellationToken cancellationToken)
    {
        using var client = mesh.Open(arguments);
        if (await pool.FindAsync(arguments, client, cancellationToken) is { Default: false, Phase.Answer: var own })
        {
            terminal.Print(!mesh.IsJson(arguments) ? StatusView.Phase(own) : own.Current is null ? "null" : JsonSerializer.Serialize(own, AnswerJson.Default.PhaseAnswer));
            return ExitCode.Ok;
        }
        var raw = await client.GetAsync("governance/status", cancellationToken);
        var phase = client.Read(raw, AnswerJson.Default.StatusAnswer).Phase;
        terminal.Print(mesh.IsJson(arguments) ? raw.TryGetProperty("phase", out var json) ? json.GetRawText() : "null" : StatusView.Phase(phase));
        return ExitCode.Ok;
    }
}
