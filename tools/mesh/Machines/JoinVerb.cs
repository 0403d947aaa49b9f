using System.CommandLine;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Joining;
using Mesh.Hub;
using Mesh.Hub.Presets;
using Mesh.Joining;
using Mesh.Joining.Computers;
using Mesh.Joining.Dialling;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using Router.Api;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh join</c>: this machine answers in somebody's mesh until it is stopped.</summary>
internal static class JoinVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("join", "Join a mesh, and serve the models that it needs or your own. Ctrl+C hands running answers over first.",
            "mesh join\nmesh join 192.168.1.10 --name sam\nmesh join mesh-join-AQNkZXY... --models model.gguf");
        command.HandlesInterrupt = true;
        Define(command, terminal, async (_, options, pairing, cancellationToken) =>
        {
            await MachineProcess.UntilSignalAsync(leave => pairing.JoinAsync(options, async paired =>
            {
                var computer = new JoinedComputer(MeshOptions.DataOf(terminal, null));
                if (await computer.MergeAsync(paired, terminal.SayPlain, terminal.Clock, leave) is { } merged)
                    await MachineProcess.RunAsync(merged with { RunRouter = LocalRouter.RunAsync }, terminal.SayPlain, leave);
            }, leave), cancellationToken);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Gives a command the arguments and the exit codes of <c>mesh join</c>.</summary>
    public static void Define(Verb command, Terminal terminal, Func<ParseResult, JoinOptions, JoinPairing, CancellationToken, Task<int>> work)
    {
        var token = new Argument<string?>("token")
        {
            Description = "A token from `mesh invite`, or the mesh's address as HOST[:PORT]. Default: the mesh of last time, or else one on this network.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var name = new Option<string?>("--name") { Description = "This machine's name when it pairs. Default: its host name." };
        var models = new Option<string?>("--models")
        {
            Description = "Models to serve, as in Mesh__Models: a file, a folder, ollama:NAME, lmstudio:NAME or server:URL. "
                + "Default: those that the mesh needs most and that fit; when it rejoins, the same as last time.",
        };
        var examples = new Option<string?>("--examples") { Description = "5 to 20 questions of your model's field, one per line.", HelpName = "file" };
        var data = new Option<string?>("--data") { Description = "State folder. Default: joined in the data folder." };
        command.Add(token);
        command.Add(name);
        command.Add(models);
        command.Add(examples);
        command.Add(data);
        command.TreatUnmatchedTokensAsErrors = true;
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var folder = arguments.GetValue(data) is { } named ? Path.GetFullPath(named)
                : Path.Combine(MeshOptions.DataOf(terminal, null), JoinedComputer.FolderName);
            try
            {
                var (text, machine) = (arguments.GetValue(token), arguments.GetValue(name));
                var address = text is null ? null : JoinTarget.AddressOf(text);
                var given = text is not null && address is null ? JoinToken.Parse(text) : null;
                if (given is not null && machine is not null && machine != given.Machine)
                    throw ToolException.Usage($"This token is for the machine '{given.Machine}'. Leave out --name.");
                var all = arguments.GetValue(models) is { } list ? Preset.ExpandAll(list, Installation.Models) : null;
                foreach (var notice in ModelCatalog.Notices(all ?? "", Environment.CurrentDirectory))
                    terminal.Say($"{notice}");
                var questions = arguments.GetValue(examples) is { } file ? ExamplesFile.Read(file) : null;
                if (questions is not null && all is null && given is not null)
                    throw ToolException.Usage(JoinOptions.ExamplesNeedModel);
                var options = new JoinOptions(folder, all, Environment.CurrentDirectory, given, []) { Examples = questions };
                return await work(arguments, options, new(terminal, address, machine), cancellationToken);
            }
            catch (JoinRefusedException refused)
            {
                throw new ToolException(ExitCode.Refused, refused.Message);
            }
            catch (HttpRequestException fault)
            {
                throw new ToolException(ExitCode.Unreachable, $"No gateway of the mesh lets this machine in. {fault.Message}");
            }
            catch (Exception fault) when (fault is FormatException or SettingException or CatalogException or HubException)
            {
                throw ToolException.Usage(fault.Message);
            }
        });
    }
}
