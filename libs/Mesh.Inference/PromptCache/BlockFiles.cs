using Mesh.Contracts.Experts;
using Mesh.Inference.Native;
using Mesh.Platform.Files;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.PromptCache;

/// <summary>
/// One model's files in the <see cref="PromptCacheFolder"/>. A fault costs only the block that meets it.
/// Files are not flushed, because the checksum finds what a power cut has damaged.
/// </summary>
internal sealed partial class BlockFiles(string folder, long maxBytes, ExpertId expert, UInt128 model, TimeProvider time, ILogger logger)
{
    /// <summary>A model reads the heads of all its files when it loads.</summary>
    private const int MaxFiles = 16_384;

    private readonly PromptCacheFolder _folder = new(folder, time);
    private readonly string _model = $".{(ulong)model:x16}.";
    private bool _hasWarned;

    /// <summary>The date of a block's file. Later blocks look a little older, so that a conversation loses its end first.</summary>
    public static DateTime DateOf(Block block) => block.Used.UtcDateTime.AddMicroseconds(-block.Depth);

    /// <returns>False: it has no file.</returns>
    public static bool TryTouch(Block block)
    {
        try
        {
            if (block.Path is not { } path)
                return false;
            File.SetLastWriteTimeUtc(path, DateOf(block));
            return true;
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            return false;
        }
    }

    public string PathOf(Block block) => Path.GetFullPath(Path.Combine(folder, $"{expert}{_model}{EndOfPath(block)}"));

    /// <summary>What earlier processes left, without the states.</summary>
    public IEnumerable<Block> Find() => MakeRoom([]).Kept
        .Where(path => path.Contains(_model, StringComparison.Ordinal) && Path.GetExtension(path) == PromptCacheFolder.Extension)
        .Select(TryReadHead).OfType<Block>();

    public NativeBlock Read(Block block)
    {
        var path = block.Path ?? throw new FileNotFoundException();
        using var file = OpenRead(path);
        try
        {
            var (read, state) = BlockFile.Read(file, model, block.Name);
            if ((read.Bytes, read.HasRotations) == (block.Bytes, block.HasRotations))
                return state;
            state.Dispose();
            throw new InvalidDataException("another process has replaced it");
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            LogDropped(logger, Path.GetFileName(path), fault.Message);
            throw;
        }
    }

    /// <summary>Deletes the least recently used files of all models until the rest fits with these blocks.</summary>
    /// <returns>The paths that have room, and the bytes that the folder may take.</returns>
    public (HashSet<string> Kept, long Room) MakeRoom(Block[] coming)
    {
        try
        {
            OwnerOnly.MakeFolder(folder);
            var (files, cleared) = (_folder.Expire(), _folder.Cleared);
            var room = Math.Min(maxBytes, (FreeBytes() + files.Sum(file => file.Length)) / 2);
            var all = coming.Where(block => block.Used > cleared)
                .Select(block => (Path: PathOf(block), Date: DateOf(block), BlockFile.LengthOf(block)))
                .Concat(files.Select(file => (Path: file.FullName, Date: file.LastWriteTimeUtc, file.Length)));
            var (kept, left) = (new HashSet<string>(), room);
            foreach (var (path, _, bytes) in all.DistinctBy(file => file.Path).OrderByDescending(file => file.Date))
                if (bytes <= room && (left -= bytes) >= 0 && kept.Count < MaxFiles)
                    kept.Add(path);
                else
                    PromptCacheFolder.TryDelete(path);
            return (kept, room);
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            Warn(fault);
            return ([], 0);
        }
    }

    /// <returns>The file's path; null: it could not be written, and nothing of it is left.</returns>
    public string? TryWrite(Block block, NativeBlock state)
    {
        var path = PathOf(block);
        var unfinished = $"{path}.{Random.Shared.Next():x8}";
        try
        {
            using (var file = OwnerOnly.CreateFile(unfinished))
                BlockFile.Write(file, block, model, state);
            File.SetLastWriteTimeUtc(unfinished, DateOf(block));
            File.Move(unfinished, path, overwrite: true);
            _hasWarned = false;
            // The folder may have been cleared meanwhile, or the owner deleted.
            return (block.Used > _folder.Cleared && block.Used > _folder.DeletedAt(block.Scope.Owner)) || !PromptCacheFolder.TryDelete(path) ? path : null;
        }
        // .NET reports a limit on the size of files as a wrong argument.
        catch (Exception fault) when (BlockFile.IsFault(fault) || fault is ArgumentOutOfRangeException)
        {
            Warn(fault);
            PromptCacheFolder.TryDelete(unfinished);
            return null;
        }
    }

    /// <summary>Others may touch and delete the file meanwhile, also on Windows.</summary>
    public static FileStream OpenRead(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>With the owner, so that a deletion needs no model.</summary>
    private static string EndOfPath(Block block) => $"{block.Scope.Owner:x16}-{block.Name:x32}{PromptCacheFolder.Extension}";

    /// <summary>Windows cannot tell for a network path.</summary>
    private long FreeBytes() =>
        folder.StartsWith(@"\\", StringComparison.Ordinal) ? long.MaxValue / 2 : new DriveInfo(Path.GetFullPath(folder)).AvailableFreeSpace;

    private Block? TryReadHead(string path)
    {
        try
        {
            using var file = OpenRead(path);
            var block = BlockFile.ReadHead(file, model);
            if (!path.EndsWith(EndOfPath(block), StringComparison.Ordinal))
                throw new InvalidDataException("it belongs to another text");
            (block.Path, block.Head, block.Used) = (path, null, File.GetLastWriteTimeUtc(file.SafeFileHandle));
            return block;
        }
        catch (Exception fault) when (BlockFile.IsFault(fault))
        {
            LogDropped(logger, Path.GetFileName(path), fault.Message);
            PromptCacheFolder.TryDelete(path);
            return null;
        }
    }

    private void Warn(Exception fault)
    {
        if (!_hasWarned)
            LogNotSaved(logger, folder, fault.Message);
        _hasWarned = true;
    }

    [LoggerMessage(EventId = 15, Level = LogLevel.Warning, Message = "Cannot save the prompt cache in {Folder}: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string folder, string reason);

    [LoggerMessage(EventId = 18, Level = LogLevel.Warning, Message = "Discarding the prompt cache file {File}: {Reason}")]
    private static partial void LogDropped(ILogger logger, string file, string reason);
}
