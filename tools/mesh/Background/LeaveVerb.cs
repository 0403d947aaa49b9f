using System.CommandLine;
using Mesh.Governance.Http.Joining;
using Mesh.Joining;
using Mesh.Joining.Computers;
using Mesh.Tool.Client;

namespace Mesh.Tool.Background;

/// <summary><c>mesh leave</c>. It needs no home, because that may be lost.</summary>
internal static class LeaveVerb
{
    public static Command Create(Terminal terminal)
    {
        var given = new Option<string?>("--data") { Description = "State folder. Default: joined in the data folder." };
        var verb = new Verb("leave", "End this machine's membership of a mesh. Its models stay.", "mesh leave") { given };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var data = MeshOptions.DataOf(terminal, arguments.GetValue(given));
            var computer = new JoinedComputer(data);
            if (Array.Find([computer.Folder, data], one => File.Exists(Path.Combine(one, "joined.json"))) is not { } folder)
            {
                terminal.Print("This machine has not joined a mesh.");
                return ExitCode.Ok;
            }
            if (MachineProcess.IsRunningIn(folder))
                await DownVerb.StopAsync("machine", folder, MachineProcess.IsRunningIn, terminal, cancellationToken);
            var count = computer.KeepModelsOf(folder);
            var isTold = await Admission.ResignAsync(folder, cancellationToken);
            MachineFolder.EndMembership(folder);
            terminal.Print($"This machine has left the mesh, and keeps {count} {(count == 1 ? "model" : "models")}.");
            if (!isTold)
                terminal.Say($"The mesh has not confirmed that. If it still lists this machine, `mesh revoke` removes it there.");
            terminal.Say($"Memories and synced chats stay with the mesh. If this machine pairs again, `mesh users join` there gives them back.");
            terminal.Say($"`mesh serve` starts a mesh of its own, and `mesh join` pairs again.");
            return ExitCode.Ok;
        });
        return verb;
    }
}
