using System.Globalization;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Platform.Files;
using Mesh.Splitting.Stages;
using static Mesh.Platform.Files.BestEffort;

namespace Mesh.Splitting.StageFiles;

/// <summary>The folder of the stages' files. Several workers may share it. It is made when it is first needed.</summary>
/// <param name="folders">It is the first of these that can be written.</param>
public sealed partial class StageStore(IReadOnlyList<string> folders, TimeProvider time)
{
    public const int MaxLayers = 9999;
    public static readonly TimeSpan MaxUnused = TimeSpan.FromDays(30);

    /// <summary>Stays free on the disk.</summary>
    private const long Reserve = 64L << 20;

    /// <summary>Free bytes on the disk of a folder.</summary>
    public Func<string, long> FreeSpace { get; init; } = folder => new DriveInfo(folder).AvailableFreeSpace;

    private string? Folder => field ??= folders.FirstOrDefault(IsWritable);

    public static bool IsValid(LayerRange layers) => layers is { First: >= 0 and <= MaxLayers, Count: > 0 and <= MaxLayers };

    /// <exception cref="InvalidDataException">The order names no file.</exception>
    /// <exception cref="IOException">There is no folder.</exception>
    public StoredStage Of(StageOrder order)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{order.Expert}@{order.Layers.First}+{order.Layers.Count}@{order.File}.gguf");
        if (!IsValid(order.Layers) || !Name().IsMatch(name))
            throw new InvalidDataException("The name of the stage's file is invalid.");
        var folder = Folder ?? throw new IOException($"The folder {folders[0]} cannot be written.");
        OwnerOnly.MakeFolder(folder);   // somebody may have deleted it to free space
        return new(Path.Combine(folder, name), order.Expert, order.Layers);
    }

    /// <summary>The last used first.</summary>
    public StoredStage[] FilesOf(ExpertId expert) => [.. List(Folder).Where(file => file.Expert == expert).OrderByDescending(file => file.Used)];

    /// <summary>What the expert's files take counts as free.</summary>
    public long RoomFor(ExpertId expert) => Folder is { } folder && IsWritable(folder)
        ? Math.Max(0, FreeSpace(folder) - Reserve) + FilesOf(expert).Sum(file => file.ReadIndex().Sum(piece => (long)piece.Length))
        : 0;

    /// <summary>Deletes the expert's other files, the oldest first, until so many more bytes fit.</summary>
    /// <exception cref="IOException">They do not fit.</exception>
    public void MakeRoom(StoredStage file, long bytes)
    {
        foreach (var other in FilesOf(file.Expert).Where(other => other != file).Reverse())
            if (bytes > Free())
                other.TryDelete();
        if (bytes > Free())
            throw new IOException($"Its disk is full: the stage needs {Sizes.Of(bytes)} in {Folder}, but only {Sizes.Of(Free())} can be used. Free some space.");

        long Free() => Math.Max(0, FreeSpace(Folder!) - Reserve);
    }

    /// <summary>A newer file stays: another worker may be about to load it.</summary>
    public void DeleteOlder(StoredStage file)
    {
        foreach (var other in FilesOf(file.Expert).Where(other => other != file && other.Used <= file.Used))
            other.TryDelete();
    }

    public void DeleteUnused()
    {
        foreach (var file in folders.SelectMany(List).Where(file => time.GetUtcNow().UtcDateTime - file.Used > MaxUnused))
            file.TryDelete();
    }

    private static IEnumerable<StoredStage> List(string? folder)
    {
        foreach (var index in Directory.Exists(folder) ? Try(() => Directory.GetFiles(folder, "*" + StoredStage.IndexSuffix)) ?? [] : [])
            if (Name().Match(Path.GetFileNameWithoutExtension(index)) is { Success: true, Groups: var parts } && ExpertId.TryParse(parts[1].Value, out var expert))
                yield return new(index[..^StoredStage.IndexSuffix.Length], expert, new(Number(parts[2]), Number(parts[3])));

        static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    private static bool IsWritable(string folder) => Try(() =>
    {
        OwnerOnly.MakeFolder(folder);
        File.Create(Path.Combine(folder, Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
        return folder;
    }) is not null;

    [GeneratedRegex(@"^([a-z0-9._-]{1,64})@([0-9]{1,4})\+([0-9]{1,4})@[0-9a-fA-F]{32}\.gguf\z")]
    private static partial Regex Name();
}
