using System.Text;
using System.Text.RegularExpressions;
using MAB.DotIgnore;
using Mesh.Platform.Files;

namespace Mesh.Tool.Documents;

/// <summary>Finds the files of a folder that belong in a collection, and notes why the others do not.</summary>
internal sealed partial class FolderScan(LocalFolder folder, SyncReport report, CancellationToken cancellationToken)
{
    private const int MaxFiles = 100_000, HeadBytes = 16 << 10;

    private static readonly string[] Dependencies = ["node_modules", "bower_components", "__pycache__", "site-packages", "venv", "__MACOSX"];

    /// <summary>Binary, but documents. The router says so if it cannot read one.</summary>
    private static readonly string[] Formats =
    [
        ".pdf", ".doc", ".docx", ".docm", ".dotx", ".ppt", ".pptx", ".pptm", ".ppsx", ".potx", ".xls", ".xlsx", ".xlsm", ".xltx",
        ".odt", ".odp", ".ods", ".rtf", ".epub", ".msg", ".pages", ".numbers",
    ];

    private readonly HashSet<string> _seen = [];
    private readonly List<string> _unread = [];

    public LocalFolder Folder => folder;

    /// <summary>The path for each name.</summary>
    public Dictionary<string, string> Files { get; } = [];

    /// <summary>Whether a file came from here and is no longer here. What could not be read is not gone.</summary>
    public bool IsGone(string name) => folder.Names.Contains(name) && !Files.ContainsKey(name)
        && !_unread.Exists(unread => unread == $"{folder.Prefix}." || LocalFolder.IsAt(name, unread));

    /// <param name="parts">As <see cref="LocalFolder.Parts"/>.</param>
    /// <exception cref="ToolException">There are too many files.</exception>
    public FolderScan Read(IEnumerable<string> parts)
    {
        foreach (var path in parts.Order(StringComparer.Ordinal).Select(part => Path.Join(folder.Root, part)))
            if (Directory.Exists(path))
                Visit(new DirectoryInfo(path), []);
            else if (File.Exists(path))
                Visit(new FileInfo(path), []);
        return this;
    }

    /// <param name="rules">Each .gitignore above it, with its folder.</param>
    private void Visit(FileSystemInfo entry, (string Folder, IgnoreList List)[] rules)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!_seen.Add(entry.FullName))
            return;
        var name = folder.NameOf(entry.FullName);
        try
        {
            if (entry is DirectoryInfo directory)
                VisitEntries(directory, rules);
            else if (WhyNotRead((FileInfo)entry) is { } reason)
                report.Skip(name, reason);
            else if (Files.TryAdd(name, entry.FullName) && Files.Count > MaxFiles)
                throw ToolException.Usage($"{folder.Root} has more than {MaxFiles} documents. Add its subfolders as collections of their own.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or RegexParseException)
        {
            _unread.Add(name);
            report.Failed.Add(
                new(name, fault is RegexParseException ? "Its .gitignore has an invalid pattern, so nothing in it was read." : fault.Message));
        }
    }

    private void VisitEntries(DirectoryInfo directory, (string Folder, IgnoreList List)[] rules)
    {
        if (new FileInfo(Path.Combine(directory.FullName, ".gitignore")) is { Exists: true, Length: > 0, LinkTarget: null } ignore)
            rules = [.. rules, (directory.FullName, new(TextFile.ReadLines(ignore.FullName)))];
        foreach (var entry in directory.GetFileSystemInfos().OrderBy(entry => entry.Name, StringComparer.Ordinal))
            if (WhyNotVisited(entry, rules) is { } reason)
                report.Skip(folder.NameOf(entry.FullName) + (entry is DirectoryInfo ? "/" : ""), reason);
            else
                Visit(entry, rules);
    }

    /// <summary>A link leads either out of the folder, or to what is found under its own name.</summary>
    private static string? WhyNotVisited(FileSystemInfo entry, (string Folder, IgnoreList List)[] rules) =>
        entry.Name.StartsWith('.') || (entry.Exists && entry.Attributes.HasFlag(FileAttributes.Hidden)) ? "hidden"
        : entry.LinkTarget is not null ? "link"
        : entry is DirectoryInfo && Dependencies.Contains(entry.Name) ? "dependencies"
        : rules.Any(rule => rule.List.IsIgnored(Path.GetRelativePath(rule.Folder, entry.FullName), entry is DirectoryInfo)) ? "in .gitignore"
        : null;

    private static string? WhyNotRead(FileInfo file)
    {
        // Pipes and devices have no length either, and opening one could block.
        if (file.Length == 0)
            return "empty";
        if (file.Name is ['.', ..] or ['~', '$', ..] or [.., '~'])
            return file.Name[0] == '.' ? "hidden" : "lock or backup file";
        if (Formats.Contains(file.Extension, StringComparer.OrdinalIgnoreCase))
            return null;
        using var handle = File.OpenHandle(file.FullName, share: FileShare.ReadWrite | FileShare.Delete);
        Span<byte> buffer = stackalloc byte[HeadBytes];
        var head = buffer[..RandomAccess.Read(handle, buffer, 0)];
        var isUtf16 = head is [0xff, 0xfe, ..] or [0xfe, 0xff, ..];
        return PrivateKey().IsMatch(Encoding.Latin1.GetString(head).Replace("\0", "")) ? "private key"
            : (head.Contains((byte)0) && !isUtf16 && !head.StartsWith("%PDF"u8)) || file.Extension is ".svg" ? "media or binary"
            : null;
    }

    /// <summary>With the start of the key itself, so that a manual may mention the header.</summary>
    [GeneratedRegex(@"PRIVATE KEY( BLOCK)?-----(\s|\\[rn])*([A-Za-z0-9+/]{40}|[A-Z][\w-]+: )|PRIVATE\+KEY\+\S{40}|PuTTY-User-Key-File-\d: ")]
    private static partial Regex PrivateKey();
}
