using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Runner.Experts;

/// <summary>SHA-256 of model files. Each is read once, in the background, as long as its <see cref="FileVersion"/> stays the same.</summary>
/// <param name="folder">Keeps the hashes for the next start; null: they are not kept.</param>
public sealed class FileHashes(string? folder)
{
    private const int MaxKnown = 4096, MaxNoteBytes = 256, BufferBytes = 1 << 20;

    private readonly ConcurrentDictionary<(string Path, string Stamp), Lazy<Task<string>>> _known = new();

    /// <summary>More readers would only make a disk seek.</summary>
    private readonly SemaphoreSlim _readers = new(2);

    /// <returns>Lower-case hex. The task is complete at once where the hash is known.</returns>
    /// <exception cref="IOException">The file cannot be read. The next call tries again.</exception>
    public async Task<string> OfAsync(string path)
    {
        var key = KeyOf(path);
        if (_known.Count > MaxKnown)
            _known.Clear();
        try
        {
            return await _known.GetOrAdd(key, _ => new(() => Recall(key) is { } kept ? Task.FromResult(kept) : Task.Run(() => ReadAsync(key)))).Value;
        }
        catch (Exception)
        {
            _known.TryRemove(key, out _);
            throw;
        }
    }

    /// <summary>For a file that has just been verified under another name.</summary>
    public void Remember(string path, string hash)
    {
        var key = KeyOf(path);
        _known[key] = new(Task.FromResult(hash));
        Keep(key, hash);
    }

    private static (string Path, string Stamp) KeyOf(string path) =>
        FileVersion.Of(path) is { Length: >= 0 } file ? (file.RealPath, file.Facts) : throw new FileNotFoundException($"Cannot find '{path}'.", path);

    private async Task<string> ReadAsync((string Path, string Stamp) key)
    {
        await _readers.WaitAsync();
        try
        {
            await using var stream = new FileStream(key.Path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, BufferBytes, FileOptions.SequentialScan);
            var hash = Convert.ToHexStringLower(await SHA256.HashDataAsync(stream));
            Keep(key, hash);
            return hash;
        }
        finally
        {
            _readers.Release();
        }
    }

    private string? Recall((string Path, string Stamp) key)
    {
        try
        {
            return NoteOf(key.Path) is { } note && File.Exists(note) && TextFile.Read(note, MaxNoteBytes).Split('\n') is [var stamp, { Length: 64 } hash]
                && stamp == key.Stamp && hash.All(char.IsAsciiHexDigitLower) ? hash : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    private void Keep((string Path, string Stamp) key, string hash)
    {
        try
        {
            if (NoteOf(key.Path) is { } note)
                DurableFile.Write(note, Encoding.UTF8.GetBytes($"{key.Stamp}\n{hash}"));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The next start reads the file again.
        }
    }

    private string? NoteOf(string path) => folder is null ? null : Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)).AsSpan(0, 16)));
}
