using System.Text.Json;
using Mesh.Platform.Files;

namespace Mesh.Tool.Documents;

/// <summary>
/// The folders of one collection. They are kept on this computer, since no API call names a path. One command has them at a time.
/// </summary>
internal sealed class KnownFolders : IDisposable
{
    private readonly string _file;
    private readonly FileStream _lock;

    /// <exception cref="ToolException">Another command has them.</exception>
    public KnownFolders(string data, Collection collection)
    {
        _file = FileOf(data, collection);
        DurableFile.MakeFolder(Path.GetDirectoryName(_file)!);
        _lock = FileLock.TryTake(Path.ChangeExtension(_file, "lock"))
            ?? throw ToolException.Refused($"Another command is changing '{collection.Name}'. Try again when it has ended.");
        try
        {
            All = File.Exists(_file) ? JsonSerializer.Deserialize(File.ReadAllBytes(_file), DocumentWire.Default.ListLocalFolder) ?? [] : [];
        }
        catch (JsonException)
        {
            Dispose();
            throw ToolException.Refused($"{_file} is damaged. Delete it, and name the folder again: mesh docs sync NAME FOLDER");
        }
    }

    public List<LocalFolder> All { get; }

    public static bool Exist(string data, Collection collection) => File.Exists(FileOf(data, collection));

    /// <summary>The folder of a file, or a folder itself.</summary>
    public static string FolderOf(string path) => Directory.Exists(path) ? path : Path.GetDirectoryName(path)!;

    /// <summary>The folder that is the path's own, or that has it among its parts.</summary>
    public LocalFolder? Find(string path) => All.Find(folder => folder.Root == FolderOf(path)
        || folder.Parts.Any(part => path.StartsWith(Path.Join(folder.Root, part, $"{Path.DirectorySeparatorChar}"), StringComparison.Ordinal)));

    /// <summary>The files of a further folder get its name before theirs.</summary>
    /// <param name="stored">The collection's files.</param>
    /// <returns>The path's folder, and its part there.</returns>
    public (LocalFolder Folder, string Part) Add(string path, CollectionFile[] stored)
    {
        if (Find(path) is not { } folder)
        {
            var name = Path.GetFileName(FolderOf(path)) is [_, ..] own ? own : "root";
            string[] taken = [.. stored.Select(file => file.Mesh.Filename), .. All.SelectMany(one => one.Names.Append(one.Prefix))];
            var prefix = taken is [] ? "" : Enumerable.Range(1, int.MaxValue).Select(number => number == 1 ? $"{name}/" : $"{name}-{number}/")
                .First(free => !taken.Any(file => LocalFolder.IsAt(file, free)));
            All.Add(folder = new(FolderOf(path), prefix));
        }
        var part = path == folder.Root ? "" : Path.GetRelativePath(folder.Root, path);
        folder.Parts.Add(part);
        return (folder, part);
    }

    /// <summary>Takes a folder for one that has moved, or for that of a collection which was filled elsewhere.</summary>
    /// <inheritdoc cref="Add" path="/param"/>
    public LocalFolder Move(string root, CollectionFile[] stored)
    {
        var former = All.Count == 1 ? All : All.FindAll(folder => !Directory.Exists(folder.Root));
        var moved = (All, former) switch
        {
            ([], _) => new LocalFolder(root, "") { Parts = [""], Names = [.. stored.Select(file => file.Mesh.Filename)] },
            (_, [var one]) => one with { Root = root },
            _ => throw ToolException.Usage($"{root} is none of this collection's folders: {Plain.Some([.. All.Select(one => one.Root)])}. "
                + "`mesh docs add FOLDER --name NAME` adds one."),
        };
        All.Remove(former.FirstOrDefault()!);
        All.Add(moved);
        return moved;
    }

    /// <summary>Forgets the files, and each part or folder that has no others.</summary>
    public void Forget(IReadOnlySet<string> names)
    {
        foreach (var folder in All.FindAll(folder => folder.Names.RemoveWhere(names.Contains) > 0))
        {
            folder.Parts.RemoveWhere(part => part != "" && folder.NameOf(Path.Join(folder.Root, part)) is var name
                && !folder.Names.Contains(name) && !folder.Names.Any(file => LocalFolder.IsAt(file, name)));
            if (folder.Names.Count == 0)
                All.Remove(folder);
        }
    }

    public void Save()
    {
        if (All is [])
            DurableFile.Delete(_file);
        else
            DurableFile.Write(_file, JsonSerializer.SerializeToUtf8Bytes(All, DocumentWire.Default.ListLocalFolder));
    }

    public void Dispose() => _lock.Dispose();

    private static string FileOf(string data, Collection collection) =>
        Path.Combine(data, "docs-folders", $"{Uri.EscapeDataString(collection.Id)}.json");
}
