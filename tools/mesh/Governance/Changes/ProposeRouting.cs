using System.CommandLine;
using System.Security.Cryptography;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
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
        ProposalFlow.Attach(command, terminal, context => pool.ApplyAsync(new SetEnsemble(settings.Read(context.Arguments)), context));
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
        ProposalFlow.Attach(command, terminal, async context =>
        {
            var path = context.Arguments.GetValue(file);
            if (path is null != context.Arguments.GetValue(own))
                throw ToolException.Usage("Specify either a gate file or --own.");
            if (path is null)
                return await pool.ApplyAsync(new SetGate(null), context);
            var note = context.Arguments.GetValue(signature) is { } signed ? Files.ReadNote(signed) : null;
            return await pool.ApplyAsync(new SetGate(await UploadAsync(path, context), note), context);
        });
        return command;
    }

    /// <returns>The file's name among the artifacts, its SHA-256.</returns>
    private static async Task<string> UploadAsync(string path, ProposalContext context)
    {
        var bytes = GateFiles.Read(path);
        var hash = Convert.ToHexStringLower(SHA256.HashData(bytes));
        if (context.IsDryRun)
            return hash;
        var stored = context.Client.Read(await context.Client.PutAsync("governance/artifacts", bytes, context.Cancellation), AnswerJson.Default.ArtifactAnswer).Hash;
        return stored == hash ? hash : throw ToolException.Unverified($"The mesh stored {path} as {stored}, but its hash is {hash}.");
    }
}
