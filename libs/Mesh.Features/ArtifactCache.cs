using System.Collections.Concurrent;
using System.Security.Cryptography;
using Mesh.Governance.Http.Hosting;

namespace Mesh.Features;

/// <summary>Where artifacts come from.</summary>
public interface IArtifactSource
{
    /// <summary>The bytes that governance keeps under this hash; whoever asks verifies them.</summary>
    /// <exception cref="ArtifactUnavailableException">Governance does not answer, or has no such artifact.</exception>
    Task<byte[]> FetchAsync(string hash, CancellationToken cancellationToken);
}

public sealed class ArtifactUnavailableException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Governance has answered: it has none of that name.</summary>
    public bool IsMissing { get; init; }
}

/// <summary>Artifacts of one kind by their SHA-256, fetched once and kept under <c>Mesh:Data</c>: a router that starts while governance is away has those it ran with.</summary>
/// <param name="kind">What messages call one; its plural is the folder's name.</param>
public abstract class ArtifactCache<T>(IConfiguration configuration, IArtifactSource source, string kind, string extension) where T : class
{
    private const int MaxKept = 8;
    private const int HexDigits = 64;

    private readonly string _folder = Path.Combine(GovernanceOptions.DataFolder(configuration), $"{kind}s");

    private readonly ConcurrentDictionary<string, T> _loaded = new();

    /// <summary>Null while it is not here.</summary>
    public T? Find(string hash) => _loaded.GetValueOrDefault(hash);

    /// <summary>Has it here, from disk or from governance.</summary>
    /// <exception cref="ArtifactUnavailableException">It is on neither.</exception>
    /// <exception cref="InvalidDataException">What came is something else, or not of this kind.</exception>
    public async Task<T> EnsureAsync(string hash, CancellationToken cancellationToken)
    {
        if (Find(hash) is { } known)
            return known;
        // It becomes a file's name.
        if (!IsHash(hash))
            throw new InvalidDataException($"The hash of a {kind} must be 64 lowercase hex digits.");
        var path = Path.Combine(_folder, hash + extension);
        if (!File.Exists(path) || HashOf(await File.ReadAllBytesAsync(path, cancellationToken)) != hash)
        {
            var bytes = await source.FetchAsync(hash, cancellationToken);
            if (HashOf(bytes) is var actual && actual != hash)
                throw new InvalidDataException($"Governance returned content with the hash {actual} for the {kind} {hash}.");
            Directory.CreateDirectory(_folder);
            var made = $"{path}.{Path.GetRandomFileName()}";   // another request may bring the same one
            await File.WriteAllBytesAsync(made, bytes, cancellationToken);
            File.Move(made, path, overwrite: true);
        }
        if (_loaded.Count >= MaxKept)
            _loaded.Clear();   // those in use are held by whoever uses them, and are read again when they are named again
        return _loaded[hash] = Load(path);
    }

    /// <summary>Removes all others from memory and disk. Governance still has them.</summary>
    public void KeepOnly(IReadOnlyCollection<string> hashes)
    {
        foreach (var hash in _loaded.Keys.Except(hashes))
            _loaded.TryRemove(hash, out _);
        if (Directory.Exists(_folder))
            foreach (var path in Directory.GetFiles(_folder, "*" + extension).Where(path => !hashes.Contains(Path.GetFileNameWithoutExtension(path))))
                File.Delete(path);
    }

    public static bool IsHash(string text) => text.Length == HexDigits && !text.AsSpan().ContainsAnyExcept("0123456789abcdef");

    /// <exception cref="InvalidDataException">It is not of this kind.</exception>
    protected abstract T Load(string path);

    private static string HashOf(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
