using System.CommandLine;
using Mesh.Hosting.Backups;
using Mesh.Mcp.Setup;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Backups;

/// <summary><c>mesh restore</c>.</summary>
internal static class RestoreVerb
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = $"A file of `mesh backup`. {Passphrase.Help}" };
        var data = new Option<string?>("--data") { Description = "A data folder without a mesh. Default: that of `mesh serve`." };
        var models = new Option<string[]>("--models") { Description = "Another folder to search for the models' files.", HelpName = "folder" };
        var verb = new Verb("restore", "Make this computer the home of a saved mesh.", "mesh restore home.backup") { file, data, models };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var path = Path.GetFullPath(arguments.GetValue(file)!, Environment.CurrentDirectory);
            if (!File.Exists(path))
                throw ToolException.Usage($"The file {path} does not exist.");
            var searched = arguments.GetValue(models) ?? [];
            if (Array.Find(searched, given => !Directory.Exists(given)) is { } missing)
                throw ToolException.Usage($"The folder {missing} does not exist.");
            var usual = FolderOf(terminal.Variable("Mesh__Data")) ?? Installation.DataOf(Installation.Root);
            var folder = FolderOf(arguments.GetValue(data)) ?? usual;
            string[] folders = [.. searched.Select(Path.GetFullPath), Path.Combine(folder, "models"), Path.GetDirectoryName(path)!];
            var restore = new Restore(folder, folders, terminal.Variable, terminal.Clock);
            restore.Check();

            await using var input = File.OpenRead(path);
            if (!input.CanSeek || input.Length > 2 * BackupArchive.MaxBytes)
                throw ToolException.Usage($"{path} is not a regular file, or is too large for a backup.");
            using var cipher = new BackupCipher(
                BackupCipher.ReadHeader(input), await Passphrase.ReadAsync(terminal, isNew: false, cancellationToken));
            var (manifest, notes) = restore.Run(input, cipher, cancellationToken);

            terminal.Print($"Restored the mesh of {manifest.Created.UtcDateTime:yyyy-MM-dd HH:mm} UTC in {folder}.");
            notes.ForEach(terminal.Print);
            if (File.Exists(Path.Combine(folder, SetupFile.Name)))
                terminal.Print("Its MCP servers came back, but not their programs. Try each with `mesh mcp list NAME`. "
                    + "Calls that waited for approval may have run since, so they can no longer be approved.");
            if (manifest.OtherSettings.Length > 0)
                terminal.Print($"Set these again if you need them: {string.Join(", ", manifest.OtherSettings).Replace(":", "__")}.");
            terminal.Print("Changes after the backup are lost. Repeat later revocations of machines, members, grants and API keys.");
            terminal.Print($"Stop the old home, and run `mesh serve{(folder == usual ? "" : $" --Mesh:Data=\"{folder}\"")}`. "
                + "Machines find it on the local network, or with `mesh join ADDRESS`.");
            return ExitCode.Ok;
        });
        return verb;
    }

    private static string? FolderOf(string? given) => given is { Length: > 0 } ? GivenPath.Here.ResolveData(given) : null;
}
