using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Platform.Files;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.PromptCache;

/// <summary>
/// The prompt cache of one expert on disk: beginnings that several prompts share, with the model's memory of them. Files are named after the model and the tokens. Other
/// experts may keep theirs in the same folder, and the bound is for all together. What goes wrong with a file costs that file only. Safe for concurrent use.
/// </summary>
internal sealed partial class PromptCacheFolder
{
    /// <summary>Shorter beginnings are computed about as fast as they are read.</summary>
    public const int MinTokens = 128;

    /// <summary>Entries of one expert. Each new prompt is compared with all of them.</summary>
    private const int MaxEntries = 64;

    /// <summary>Sessions that find an entry in memory need not write to the disk each time.</summary>
    private static readonly TimeSpan TouchEvery = TimeSpan.FromMinutes(1);

    private const string Extension = ".anchor", Unfinished = ".new";

    private readonly string _path, _name;
    private readonly byte[] _identity;
    private readonly int _maxTokens;
    private readonly MemoryKind _memory;
    private readonly InferenceOptions _options;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly PromptHistory _history = new();
    private readonly List<PromptCacheEntry> _entries = [];

    private PromptCacheFolder(string path, byte[] identity, int maxTokens, MemoryKind memory, InferenceOptions options, ILogger logger)
    {
        (_path, _identity, _maxTokens, _memory, _options, _logger) = (path, identity, maxTokens, memory, options, logger);
        _name = Convert.ToHexStringLower(identity.AsSpan(0, 8));
    }

    /// <summary>Null: this expert keeps none. Its sessions share nothing, or the settings say so.</summary>
    public static PromptCacheFolder? Open(LlamaModel model, ILogger logger)
    {
        var (plan, options) = (model.Plan, model.Options);
        if (string.IsNullOrEmpty(options.PromptCacheFolder) || options.PromptCacheBytes == 0 || plan.IsExact)
            return null;
        try
        {
            OwnerOnly.MakeFolder(options.PromptCacheFolder);
            var memory = MemoryKind.Of(model.Weights, plan.Facts.Architecture);
            var identity = PromptCacheIdentity.Of(model.Spec, plan, model.Card.Offload!.GpuLayers, memory);
            var folder = new PromptCacheFolder(options.PromptCacheFolder, identity, plan.ContextLength - 1, memory, options, logger);
            folder.Find();
            return folder;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogNoFolder(logger, options.PromptCacheFolder, fault.Message);
            return null;
        }
    }

    /// <summary>The entry on disk that has the most in common with a prompt, and how many tokens.</summary>
    public (PromptCacheEntry? Entry, int Length) Longest(ReadOnlySpan<int> prompt)
    {
        lock (_gate)
            return Longest(prompt, isOnDisk: true);
    }

    /// <summary>Remembers a new session's prompt, and that the entry it begins with is in use.</summary>
    /// <param name="lost">Tokens of a dropped entry that the prompt begins with.</param>
    /// <returns>How many of its tokens shall become an entry; 0 for none.</returns>
    public int Learn(ReadOnlySpan<int> prompt, int lost)
    {
        lock (_gate)
        {
            var (entry, length) = Longest(prompt, isOnDisk: false);
            if (entry is { IsOnDisk: true } && length >= MinTokens && _options.Time.GetElapsedTime(entry.LastTouch) >= TouchEvery)
            {
                entry.LastTouch = _options.Time.GetTimestamp();
                ThreadPool.QueueUserWorkItem(Touch, entry.Path, preferLocal: false);
            }
            var shared = Math.Max(_history.Add(prompt), lost);
            return shared >= length + MinTokens ? Math.Min(shared, _maxTokens) : 0;
        }
    }

    /// <summary>Reads a state; for a thread that may wait.</summary>
    /// <returns>Null: the file is gone, or damaged and dropped.</returns>
    public NativeBlock? Read(PromptCacheEntry entry)
    {
        try
        {
            using var file = File.OpenRead(entry.Path);
            var state = PromptCacheFile.ReadState(file, _identity, _maxTokens);
            Touch(entry.Path);
            return state;
        }
        catch (Exception fault) when (fault is FileNotFoundException or DirectoryNotFoundException)
        {
            // The file made room for others, or people deleted it. Written again at once, two that do not fit together would take turns.
            entry.IsOnDisk = false;
            return null;
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException or UnauthorizedAccessException or OutOfMemoryException)
        {
            Drop(entry, fault.Message);
            return null;
        }
    }

    /// <summary>Names an entry that <see cref="Write"/> will bring to disk, so that nobody else makes it.</summary>
    /// <returns>Null: another session makes it.</returns>
    public PromptCacheEntry? Begin(PromptCacheHead head)
    {
        lock (_gate)
        {
            if (Longest(head.Tokens, isOnDisk: false).Length + MinTokens > head.Tokens.Length)
                return null;
            if (_entries.Count == MaxEntries)
                _entries.RemoveAt(0);
            var hash = Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes<int>(head.Tokens)).AsSpan(0, 16));
            var entry = new PromptCacheEntry(Path.Combine(_path, $"{_name}-{hash}{Extension}"), head);
            _entries.Add(entry);
            return entry;
        }
    }

    /// <summary>Writes a state, whole or not at all; for a thread that may wait. One that cannot be written is not tried again until the next start.</summary>
    public void Write(PromptCacheEntry entry, NativeBlock state)
    {
        var unfinished = $"{entry.Path}.{Guid.NewGuid():N}{Unfinished}";
        try
        {
            var length = PromptCacheFile.LengthOf(entry.Head, (long)state.Length);
            if (length > _options.PromptCacheBytes)
                return;
            OwnerOnly.MakeFolder(_path);
            Trim(_options.PromptCacheBytes - length);
            using (var file = OwnerOnly.CreateFile(unfinished))
            {
                PromptCacheFile.Write(file, _identity, entry.Head, state);
                file.Flush(flushToDisk: true);
            }
            Touch(unfinished);
            File.Move(unfinished, entry.Path, overwrite: true);
            DurableFile.FlushFolder(_path);
            entry.IsOnDisk = true;
            LogKept(_logger, entry.Head.Tokens.Length, length >> 10);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(_logger, entry.Head.Tokens.Length, fault.Message);
            Delete(unfinished);
        }
    }

    /// <summary>Forgets an entry and deletes its file: it is computed anew.</summary>
    public void Drop(PromptCacheEntry entry, string reason)
    {
        lock (_gate)
            if (!_entries.Remove(entry))
                return;
        LogDropped(_logger, Path.GetFileName(entry.Path), reason);
        Delete(entry.Path);
    }

    private (PromptCacheEntry? Entry, int Length) Longest(ReadOnlySpan<int> prompt, bool isOnDisk)
    {
        var (best, length) = ((PromptCacheEntry?)null, 0);
        foreach (var entry in _entries)
            if ((entry.IsOnDisk || !isOnDisk) && entry.Head.Tokens.AsSpan().CommonPrefixLength(prompt) is var common && common > length && Reaches(entry, common))
                (best, length) = (entry, common);
        return (best, length);

        // A file holds the state before its last token, and no checkpoints.
        bool Reaches(PromptCacheEntry entry, int common) => entry.Head.Tokens.Length - 1 is var held && _memory.CanCut(_memory.FirstSaved(held), held, Math.Min(common, held));
    }

    /// <summary>What an earlier process left.</summary>
    private void Find()
    {
        Trim(_options.PromptCacheBytes);
        foreach (var file in new DirectoryInfo(_path).GetFiles($"{_name}-*{Extension}").OrderByDescending(f => f.LastWriteTimeUtc).Take(MaxEntries).Reverse())
            try
            {
                using var stream = file.OpenRead();
                _entries.Add(new(file.FullName, PromptCacheFile.ReadHead(stream, _identity, _maxTokens)) { IsOnDisk = true });
            }
            catch (Exception fault) when (fault is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                LogDropped(_logger, file.Name, fault.Message);
                Delete(file.FullName);
            }
    }

    /// <summary>Deletes the files that were unused for longest until all take no more than so many bytes.</summary>
    private void Trim(long most)
    {
        // What a crash left unfinished counts too, and ages like the others.
        var files = new DirectoryInfo(_path).GetFiles($"*{Extension}*").OrderByDescending(f => f.LastWriteTimeUtc);
        foreach (var file in files)
            if ((most -= file.Length) < 0)
            {
                lock (_gate)
                    _entries.Find(a => a.Path == file.FullName)?.IsOnDisk = false;
                Delete(file.FullName);
            }
    }

    /// <summary>Marks a file as used. The least recently used file goes first.</summary>
    private void Touch(string path)
    {
        try
        {
            File.SetLastWriteTimeUtc(path, _options.Time.GetUtcNow().UtcDateTime);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The file only looks older than it is.
        }
    }

    private static void Delete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Another process reads it, or took it away: the next start looks again.
        }
    }

    [LoggerMessage(EventId = 15, Level = LogLevel.Warning, Message = "Cannot save the prompt cache in {Folder}: {Reason}")]
    private static partial void LogNoFolder(ILogger logger, string folder, string reason);

    [LoggerMessage(EventId = 16, Level = LogLevel.Information, Message = "Saved a shared prefix of {Tokens} tokens to the prompt cache ({KiB} KiB).")]
    private static partial void LogKept(ILogger logger, int tokens, long kiB);

    [LoggerMessage(EventId = 17, Level = LogLevel.Warning, Message = "Failed to save {Tokens} tokens to the prompt cache: {Reason}")]
    private static partial void LogNotWritten(ILogger logger, int tokens, string reason);

    [LoggerMessage(EventId = 18, Level = LogLevel.Warning, Message = "Discarding the prompt cache file {File}: {Reason}")]
    private static partial void LogDropped(ILogger logger, string file, string reason);
}
