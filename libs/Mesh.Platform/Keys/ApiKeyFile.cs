using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Platform.Keys;

/// <summary>A key that opens the API: its name, and the SHA-256 of what the caller shows, in lower-case hex. Keys are random and long, so a plain hash suffices.</summary>
/// <param name="Role">Null: it was made before there were roles, and opens what it always did, everything.</param>
public sealed record ApiKey(string Name, string Hash, ApiKeyRole? Role)
{
    public bool IsAdmin => Role is not ApiKeyRole.User;
}

/// <summary>
/// The file of API keys: a line <c>name hash role</c> for each, <c>#</c> starts a comment. The keys themselves are nowhere: one is shown once, when it is made.
/// Changes replace the file whole, one at a time, readable by its owner alone; a router that uses it notices within a second.
/// </summary>
public sealed class ApiKeyFile(string path)
{
    private const string Prefix = "sk-mesh-";
    private const int RandomCharacters = 43;   // 256 bits
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private const int MostNameCharacters = 64;

    public string FilePath { get; } = Path.GetFullPath(path);

    /// <summary>A change goes here. If it replaced a link, a router that reads the file by another path would keep a revoked key.</summary>
    private string RealPath => Links.RealPath(FilePath);

    public static string HashOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    /// <summary>Whether a key that is made here can have this name: 1 to 64 of letters, digits, '.', '_', '-' and '@'.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= MostNameCharacters && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '@');

    /// <summary>Every key, in order of the file; none when there is no file.</summary>
    /// <exception cref="InvalidDataException">A line is malformed.</exception>
    public IReadOnlyList<ApiKey> List() => [.. Lines().Select(Parse).OfType<ApiKey>()];

    /// <summary>Makes a key and keeps its hash under <paramref name="name"/>.</summary>
    /// <returns>The key, which nobody can find out again.</returns>
    /// <exception cref="ArgumentException">The name is a key, taken, or not 1 to 64 of letters, digits, '.', '_', '-' and '@'.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public string Add(string name, ApiKeyRole role = ApiKeyRole.User)
    {
        RefuseKey(name);
        if (!IsName(name))
            throw new ArgumentException($"'{name}' is not a valid key name: use 1 to {MostNameCharacters} of letters, digits, '.', '_', '-' and '@'.");
        using var turn = Lock();
        if (List().Any(k => k.Name == name))
            throw new ArgumentException($"A key named '{name}' already exists. Revoke it first, or choose another name.");
        var key = Prefix + RandomNumberGenerator.GetString(Alphabet, RandomCharacters);
        Replace([.. Lines(), $"{name} {HashOf(key)} {NameOf(role)}"]);
        return key;
    }

    /// <summary>Takes every key of that name out; false when there is none.</summary>
    /// <exception cref="ArgumentException">It is a key; the message has its name.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public bool Revoke(string name)
    {
        RefuseKey(name);
        using var turn = Lock();
        var lines = Lines();
        var left = lines.Where((line, i) => Parse(line, i)?.Name != name).ToArray();
        if (left.Length == lines.Length)
            return false;
        Replace(left);
        return true;
    }

    /// <summary>Gives every key of that name another role; false when there is none.</summary>
    /// <exception cref="ArgumentException">It is a key; the message has its name.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public bool SetRole(string name, ApiKeyRole role)
    {
        RefuseKey(name);
        using var turn = Lock();
        var (lines, found) = (Lines(), false);
        for (var i = 0; i < lines.Length; i++)
            if (Parse(lines[i], i) is { } key && key.Name == name)
            {
                lines[i] = $"{name} {key.Hash} {NameOf(role)}{(lines[i].IndexOf('#') is >= 0 and var comment ? "  " + lines[i][comment..] : "")}";
                found = true;
            }
        if (found)
            Replace(lines);
        return found;
    }

    /// <summary>As files and commands have it.</summary>
    public static string NameOf(ApiKeyRole role) => role == ApiKeyRole.Admin ? "admin" : "user";

    public static ApiKeyRole? RoleOf(string name) => name switch { "admin" => ApiKeyRole.Admin, "user" => ApiKeyRole.User, _ => null };

    /// <summary>Names are shown, logged and proposed: a key in the place of one would be too.</summary>
    private void RefuseKey(string name)
    {
        if (Secrets.AreIn(name))
            throw new ArgumentException($"This is an API key, not the name of one{(List().FirstOrDefault(k => k.Hash == HashOf(name)) is { } known ? $": its name is '{known.Name}'" : "")}.");
    }

    private string[] Lines() => Path.Exists(FilePath) ? TextFile.ReadLines(FilePath) : [];

    /// <summary>Null for a line without a key.</summary>
    private ApiKey? Parse(string line, int index)
    {
        var parts = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length == 0)
            return null;
        return parts.Length is 2 or 3 && parts[1].Length == 64 && parts[1].All(char.IsAsciiHexDigit) && (parts.Length == 2 || RoleOf(parts[2]) is not null)
            ? new(parts[0], parts[1].ToLowerInvariant(), parts.Length == 2 ? null : RoleOf(parts[2]))
            : throw new InvalidDataException($"{FilePath}, line {index + 1}: expected a name, the SHA-256 of a key in 64 hex digits, and 'user' or 'admin'.");
    }

    private FileStream Lock()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(RealPath)!);
        return new(RealPath + ".lock", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, 1, FileOptions.DeleteOnClose);
    }

    private void Replace(string[] lines)
    {
        var real = RealPath;
        var next = real + ".new";
        File.Delete(next);
        using (var stream = OwnerOnly.CreateFile(next))
        {
            stream.Write(Encoding.UTF8.GetBytes(string.Concat(lines.Select(l => l + "\n"))));
            stream.Flush(flushToDisk: true);
        }
        File.Move(next, real, overwrite: true);
    }
}
