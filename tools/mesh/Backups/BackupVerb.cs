using System.CommandLine;
using Mesh.Hosting.Backups;
using Mesh.Hub.Progress;
using Mesh.Store;
using Mesh.Tool.Client;

namespace Mesh.Tool.Backups;

/// <summary><c>mesh backup</c>.</summary>
internal static class BackupVerb
{
    private static readonly RouterDatabase Database = new(SqliteDatabase.FileName, DatabaseBackup.OfFile, DatabaseBackup.OfServer);

    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = $"A new file. {Passphrase.Help}" };
        var data = MeshOptions.DataOption();
        var verb = new Verb("backup", "Save the mesh in one encrypted file, without the weights.", "mesh backup home.backup") { file, data };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var path = Path.GetFullPath(arguments.GetValue(file)!, Environment.CurrentDirectory);
            // Typing `backup` for `restore` must not destroy the only copy.
            if (Path.Exists(path))
                throw ToolException.Usage($"{path} exists already. Choose another name.");
            if (!Directory.Exists(Path.GetDirectoryName(path)))
                throw ToolException.Usage($"The folder {Path.GetDirectoryName(path)} does not exist.");
            var folder = MeshOptions.RunningDataOf(terminal.Variable, arguments.GetValue(data));
            var backup = new Backup(folder, Database, terminal.Variable, terminal.SayPlain, terminal.Clock);
            backup.Check();
            backup.Write(path, await Passphrase.ReadAsync(terminal, isNew: true, cancellationToken), cancellationToken);
            terminal.Print($"Saved the mesh of {folder} in {path} ({Sizes.Of(new FileInfo(path).Length)}). It has no base weights.");
            return ExitCode.Ok;
        });
        return verb;
    }
}
