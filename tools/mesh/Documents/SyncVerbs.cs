using System.CommandLine;
using System.Text.Json;
using Mesh.Platform.Files;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Documents;

/// <summary><c>mesh docs add</c> and <c>mesh docs sync</c>.</summary>
internal static class SyncVerbs
{
    public static Verb Add(Terminal terminal)
    {
        var given = new Argument<string[]>("path") { Description = "Folders and files.", Arity = ArgumentArity.OneOrMore };
        var named = new Option<string?>("--name") { Description = "The collection, which is made if it is missing. Default: the folder's name." };
        var verb = new Verb("add", "Upload new and changed documents, and wait until they are indexed. Starts the mesh if none runs.",
            "mesh docs add handbook\nmesh docs add prices.xlsx contracts --name sales") { given, named };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            string[] paths = [.. call.Arguments.GetValue(given)!.Select(Resolve)];
            var name = call.Arguments.GetValue(named)
                ?? (paths.Select(KnownFolders.FolderOf).Distinct().ToArray() is [var one] ? Path.GetFileName(one) : "");
            if (string.IsNullOrWhiteSpace(name))
                throw ToolException.Usage("Name the collection for these paths: --name NAME");
            var client = await call.OpenAsync(cancellationToken, starts: true);
            var all = await client.ListAsync(cancellationToken);
            var collection = all.Exists(one => one.Id == name) ? await client.FindOwnAsync(name, cancellationToken)
                : DocumentClient.Find(all.Where(one => one.Mesh.Own), name) ?? await client.CreateAsync(name, cancellationToken);
            using var known = new KnownFolders(call.Data, collection);
            var (stored, report) = (await client.FilesAsync(collection, cancellationToken), new SyncReport(collection));
            if (call.Arguments.GetValue(named) is null && stored is not [] && known.Find(paths[0]) is null)
                throw ToolException.Usage($"The collection '{name}' has files from {known.All.FirstOrDefault()?.Root ?? "elsewhere"}. "
                    + $"Choose another name with --name, or add to it with --name {Quoted(name)}. "
                    + $"If its folder has moved here: mesh docs sync {Quoted(name)} {Quoted(KnownFolders.FolderOf(paths[0]))}");
            FolderScan[] scans =
            [
                .. paths.Select(path => known.Add(path, stored)).GroupBy(added => added.Folder, added => added.Part)
                    .Select(parts => new FolderScan(parts.Key, report, cancellationToken).Read(parts)),
            ];
            if (scans.All(scan => scan.Files.Count == 0))
            {
                if (!all.Contains(collection))
                    await client.DeleteAsync(collection, cancellationToken);
                report.WriteNotes(terminal);
                throw ToolException.Usage($"There are no documents to add in {Plain.Some(paths)}.");
            }
            await RunAsync(new(client, known, stored, report, terminal), scans, [], terminal, cancellationToken);
            var code = Tell([report], call, terminal);
            if (report.Collection.FileCounts.Completed > 0)
                terminal.Say($"To ask about them: mesh run --docs {Quoted(name)}");
            return code;
        });
    }

    public static Verb Sync(Terminal terminal)
    {
        var name = new Argument<string?>("name")
        {
            Description = "Default: all that were added on this computer.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var place = new Argument<string?>("folder")
        {
            Description = "Only this folder, or the place that it has moved to.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var yes = DocsCall.Yes();
        var verb = new Verb("sync", "Upload what has changed in a collection's folders, and remove the files that are gone.",
            "mesh docs sync\nmesh docs sync handbook /mnt/share/handbook") { name, place, yes };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            var root = call.Arguments.GetValue(place) is { } path ? Resolve(path) : null;
            if (File.Exists(root))
                throw ToolException.Usage($"{root} is a file. Give its folder.");
            var client = await call.OpenAsync(cancellationToken);
            var collections = call.Arguments.GetValue(name) is { } one ? [await client.FindOwnAsync(one, cancellationToken)]
                : (await client.ListAsync(cancellationToken)).FindAll(one => one.Mesh.Own);
            collections.RemoveAll(one => root is null && !KnownFolders.Exist(call.Data, one));
            if (collections is [])
                throw ToolException.Usage("This computer knows no folder to sync. Name it: mesh docs sync NAME FOLDER");
            var reports = collections.ConvertAll(collection => new SyncReport(collection));
            foreach (var report in reports)
            {
                using var known = new KnownFolders(call.Data, report.Collection);
                var stored = await client.FilesAsync(report.Collection, cancellationToken);
                var folders = known.All.FindAll(folder => root is null || folder.Root == root);
                var isMoved = folders is [];
                FolderScan[] scans = [.. Scan(isMoved ? [known.Move(root!, stored)] : folders, report, cancellationToken)];
                CollectionFile[] gone = [.. stored.Where(file => scans.Any(scan => scan.IsGone(file.Mesh.Filename)))];
                if (isMoved && gone is not [])
                    await call.ConfirmAsync($"This removes {Count(gone.Length, "file")} that {root} lacks: "
                        + $"{Plain.Some([.. gone.Select(file => file.Mesh.Filename)])}.", yes, cancellationToken);
                // A new place that has nothing is not remembered.
                if (!isMoved || scans is not [])
                    await RunAsync(new(client, known, stored, report, terminal), scans, gone, terminal, cancellationToken);
            }
            return Tell(reports, call, terminal, isList: true);
        });
    }

    /// <summary>Leaves out a folder without documents, because a drive that is not mounted looks just so.</summary>
    private static IEnumerable<FolderScan> Scan(List<LocalFolder> folders, SyncReport report, CancellationToken cancellationToken)
    {
        foreach (var folder in folders)
            if (new FolderScan(folder, report, cancellationToken).Read(folder.Parts) is { Files.Count: > 0 } scan)
                yield return scan;
            else
                report.Failed.Add(new(folder.Root, $"The folder {(Directory.Exists(folder.Root) ? "has none of its documents" : "is missing")}, "
                    + "so its files stay. Mount it, name its new place with `mesh docs sync NAME FOLDER`, or use `mesh docs remove`."));
    }

    private static async Task RunAsync(
        FolderSync sync, FolderScan[] scans, CollectionFile[] gone, Terminal terminal, CancellationToken cancellationToken)
    {
        try
        {
            await sync.RunAsync(scans, gone, cancellationToken);
        }
        catch (Exception fault) when (fault is ToolException or OperationCanceledException)
        {
            terminal.Say($"What was uploaded is kept and indexed. Repeat the command to go on.");
            throw;
        }
    }

    /// <returns>The exit code.</returns>
    private static int Tell(List<SyncReport> reports, DocsCall call, Terminal terminal, bool isList = false)
    {
        if (call.IsJson)
            terminal.Print(isList ? JsonSerializer.Serialize(reports, DocumentWire.Default.ListSyncReport)
                : JsonSerializer.Serialize(reports[0], DocumentWire.Default.SyncReport));
        else
            foreach (var report in reports)
            {
                report.WriteNotes(terminal);
                terminal.Print(report.Summary);
            }
        return reports.Exists(report => report.Failed is not []) ? ExitCode.Refused : ExitCode.Ok;
    }

    /// <summary>A link that the user names is followed.</summary>
    private static string Resolve(string given) =>
        given != "" && Path.TrimEndingDirectorySeparator(Links.RealPath(Path.GetFullPath(given))) is var path && Path.Exists(path) ? path
        : throw ToolException.Usage(given.Split(':', 2) is ["http" or "https", _]
            ? "Documents must be files, not URLs. Download them first." : $"There is no file or folder '{given}'.");

    /// <summary>As a word of a shell.</summary>
    private static string Quoted(string word) => word.All(c => char.IsLetterOrDigit(c) || "-_./:".Contains(c)) ? word
        : OperatingSystem.IsWindows() ? $"\"{word}\"" : $"'{word.Replace("'", @"'\''")}'";
}
