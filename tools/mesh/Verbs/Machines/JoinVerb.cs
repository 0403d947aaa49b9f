using System.CommandLine;
using Expert.Worker.Joining;
using Mesh.Governance.Http.Joining;
using Mesh.Hub;
using Mesh.Hub.Presets;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Tool.Governance;

namespace Mesh.Tool.Verbs.Machines;

/// <summary><c>mesh join</c>: this machine answers in somebody's mesh until it is stopped.</summary>
internal static class JoinVerb
{
    public static Command Create(Terminal terminal)
    {
        var token = new Argument<string?>("token") { Description = "From `mesh invite`. Not needed by a machine that has joined before.", Arity = ArgumentArity.ZeroOrOne };
        var models = new Option<string>("--models") { Description = "GGUF files, folders, catalogue files or names to download (hf:OWNER/REPO), separated by ';'.", Required = true };
        var data = new Option<string?>("--data") { Description = $"The folder for what this machine keeps of the mesh. Default: joined in Mesh__Data, else in {MeshOptions.DefaultData}." };
        var command = new Verb("join", "Joins a mesh with this machine's models. It dials out, and opens no port.", "mesh join mesh-join-AQNkZXY... --models model.gguf") { token, models, data };
        command.TreatUnmatchedTokensAsErrors = true;
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var folder = arguments.GetValue(data) is { } named ? Path.GetFullPath(named) : Path.Combine(MeshOptions.DataOf(terminal, null), "joined");
            try
            {
                var given = arguments.GetValue(token) is { } text ? JoinToken.Parse(text) : null;
                var all = Preset.ExpandAll(arguments.GetValue(models)!, Installation.Models);
                await JoinedWorker.RunAsync(new(folder, all, Environment.CurrentDirectory, given, []), line => terminal.Say($"{line}"), cancellationToken);
                return ExitCode.Ok;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Ok;   // leaving is how it ends
            }
            catch (JoinRefusedException refused)
            {
                throw new ToolException(ExitCode.Refused, refused.Message);
            }
            catch (HttpRequestException fault)
            {
                throw new ToolException(ExitCode.Unreachable, $"No gateway of the mesh lets this machine in. {fault.Message}");
            }
            catch (Exception fault) when (fault is FormatException or CatalogException or HubException)
            {
                throw ToolException.Usage(fault.Message);
            }
        });
        return command;
    }
}
