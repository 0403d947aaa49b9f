using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance.Proposals;

namespace Mesh.Tool.Governance.Changes;

/// <summary>Changes of how answers are mixed.</summary>
internal static class ProposeRouting
{
    public static Command Ensemble(Terminal terminal)
    {
        var command = new Verb("ensemble", "Change how experts are mixed.", "mesh propose ensemble --k 3 --evidence-decay 0.9 --reason 'faster, and as good'");
        var settings = new EnsembleArguments(command);
        var pool = new PoolOption(command);
        ProposalFlow.AttachChecked(command, terminal, context => pool.ApplyAsync(new SetEnsemble(settings.Read(context.Arguments)), context));
        return command;
    }

    public static Command Evaluate(Terminal terminal)
    {
        var command = new Verb("evaluate", "Test k or a gate without live traffic.", "mesh propose evaluate --k 2 --gate learned --reason 'is it worth a try?'");
        var settings = new EnsembleArguments(command, "k", "gate");
        var pool = new PoolOption(command);
        ProposalFlow.Attach(command, terminal, context => pool.ApplyAsync(new EvaluateRouting(settings.Read(context.Arguments)), context));
        return command;
    }

    public static Command Gate(Terminal terminal)
    {
        var file = new Argument<string?>("file") { Description = "Gate file to upload.", Arity = ArgumentArity.ZeroOrOne };
        var own = new Option<bool>("--own") { Description = "Return to each router's own gate." };
        var signature = new Option<string?>("--signature") { Description = "Output of `mesh sign`." };
        var command = new Verb("gate", "Replace the gate.", "mesh propose gate models/gate.json --reason 'trained on last month'") { file, own, signature };
        var pool = new PoolOption(command);
        ProposalFlow.AttachChecked(command, terminal, async context =>
        {
            var path = context.Arguments.GetValue(file);
            if (path is null != context.Arguments.GetValue(own))
                throw ToolException.Usage("Specify either a gate file or --own.");
            if (path is null)
                return await pool.ApplyAsync(new SetGate(null), context);
            var note = context.Arguments.GetValue(signature) is { } signed ? Files.ReadNote(signed) : null;
            return await pool.ApplyAsync(new SetGate(await context.UploadAsync(GateFiles.Read(path), path), note), context);
        });
        return command;
    }
}
