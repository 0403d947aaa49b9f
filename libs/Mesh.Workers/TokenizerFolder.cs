using System.Security.Cryptography;

namespace Mesh.Workers;

/// <summary>Tokenizer files by their SHA-256: in <c>tokenizers</c> of the data folder, or in a temporary folder while that cannot be written. Thread safe.</summary>
/// <param name="data">The data folder; null or empty where there is none.</param>
public sealed class TokenizerFolder(string? data, long maxBytes, TimeProvider time) : IDisposable
{
    private const string Extension = ".gguf", Unchecked = ".new";

    /// <summary>An unchecked file of this age was left by a crash.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly string? _lasting = data is { Length: > 0 } ? Path.Combine(Path.GetFullPath(data), "tokenizers") : null;
    private volatile string? _temporary;

    private IEnumerable<string> Folders => new[] { _lasting, _temporary }.OfType<string>();

    public static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    /// <returns>Null where there is no such file, or its content has changed.</returns>
    public string? Find(string hash) => Folders.Select(folder => Path.Combine(folder, hash + Extension)).FirstOrDefault(path => IsIntact(path, hash));

    /// <summary>Writes a file that <see cref="Find"/> does not find until it is given to <see cref="Keep"/>.</summary>
    /// <exception cref="IOException">Not even a temporary folder can be written.</exception>
    public string Write(byte[] bytes)
    {
        try
        {
            if (_lasting is not null)
                return WriteTo(_lasting, bytes);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // Read-only or full: the file is fetched again after a restart.
        }
        lock (_gate)
            _temporary ??= Directory.CreateTempSubdirectory("mesh-tokenizers-").FullName;
        return WriteTo(_temporary, bytes);
    }

    /// <summary>Gives a written file its name, and removes others until all fit.</summary>
    /// <param name="worth">Of a hash; the files of the least worth go first, and among those the oldest.</param>
    public string Keep(string written, string hash, Func<string, int> worth)
    {
        var path = Path.Combine(Path.GetDirectoryName(written)!, hash + Extension);
        lock (_gate)
        {
            File.Move(written, path, overwrite: true);
            var files = new DirectoryInfo(Path.GetDirectoryName(path)!).GetFiles();
            foreach (var file in files.Where(f => f.Extension == Unchecked && time.GetUtcNow() - f.LastWriteTimeUtc > Abandoned))
                file.Delete();
            var kept = files.Where(f => f.Extension == Extension).OrderBy(f => worth(Path.GetFileNameWithoutExtension(f.Name))).ThenBy(f => f.LastWriteTimeUtc).ToArray();
            var excess = kept.Sum(f => f.Length) - maxBytes;
            foreach (var file in kept.Where(f => f.FullName != path).TakeWhile(_ => excess > 0))
            {
                excess -= file.Length;
                file.Delete();
            }
        }
        return path;
    }

    public void Dispose()
    {
        if (Directory.Exists(_temporary))
            Directory.Delete(_temporary, recursive: true);
    }

    private static string WriteTo(string folder, byte[] bytes)
    {
        Directory.CreateDirectory(folder);
        // Routers may share the folder.
        var path = Path.Combine(folder, Guid.NewGuid().ToString("N") + Unchecked);
        try
        {
            File.WriteAllBytes(path, bytes);
            return path;
        }
        catch (IOException) when (File.Exists(path))
        {
            File.Delete(path);
            throw;
        }
    }

    private static bool IsIntact(string path, string hash)
    {
        if (!File.Exists(path))
            return false;
        try
        {
            using var file = File.OpenRead(path);
            return Convert.ToHexStringLower(SHA256.HashData(file)) == hash;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
