using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Files;
using Mesh.Platform.Texts;

namespace Mesh.Platform.Keys;

/// <summary>
/// The file of API keys: a line <c>name hash role limits</c> for each, <c>#</c> starts a comment.
/// The keys themselves are nowhere: one is shown once, when it is made.
/// Changes replace the file whole, one at a time, readable by its owner alone; a router that uses it notices within a second.
/// </summary>
public sealed class ApiKeyFile(string path)
{
    private const string Prefix = "sk-mesh-";
    private const int RandomCharacters = 43;   // 256 bits
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    public string FilePath { get; } = Path.GetFullPath(path);

    /// <summary>A change goes here. If it replaced a link, a router that reads the file by another path would keep a revoked key.</summary>
    private string RealPath => Links.RealPath(FilePath);

    public static string HashOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    /// <summary>Whether it is meant as a key of a mesh, known or not. Other text may be a client's placeholder.</summary>
    public static bool IsKey(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether a key that is made here can have this name: 1 to 64 of letters, digits, '.', '_', '-' and '@'.</summary>
    public static bool IsName(string name) => KeyNames.IsValid(name);

    /// <summary>The name as it is stored, for a key that a person creates. The mesh makes its services' keys itself.</summary>
    /// <exception cref="ArgumentException">It is reserved.</exception>
    public static string ChosenName(string name) => KeyNames.IsReserved(name)
        ? throw new ArgumentException($"The mesh uses the name '{name}' itself. Choose another name.")
        : Nfc.Of(name);

    /// <summary>Every key, in order of the file; none when there is no file.</summary>
    /// <exception cref="InvalidDataException">A line is malformed.</exception>
    public IReadOnlyList<ApiKey> List() => [.. Lines().Select(Parse).OfType<ApiKey>()];

    /// <summary>Makes a key and keeps its hash under <paramref name="name"/>.</summary>
    /// <param name="user">See <see cref="ApiKey.User"/>.</param>
    /// <returns>The key, which nobody can find out again.</returns>
    /// <exception cref="ArgumentException">The name is a key, taken, or not 1 to 64 of letters, digits, '.', '_', '-' and '@'.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public string Add(string name, ApiKeyRole role = ApiKeyRole.User, KeyLimits? limits = null, string? user = null)
    {
        RefuseKey(name);
        var (key, line) = Create(name, role, limits ?? KeyLimits.None, user);
        using var turn = Lock();
        if (List().Any(k => k.IsNamed(name)))
            throw NameTaken(name);
        Write([.. Lines(), line]);
        return key;
    }

    /// <summary>Makes a key that was made elsewhere the only one of this name, with the role user. One that is there keeps its role and limits.</summary>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public void Set(string name, string key)
    {
        var given = new ApiKey(name, HashOf(key), ApiKeyRole.User);
        if (List().Where(k => k.IsNamed(name)).Select(k => k.Hash).SequenceEqual([given.Hash]))
            return;
        using var turn = Lock();
        Write([.. Lines().Where((line, i) => Parse(line, i)?.IsNamed(name) != true), given.ToLine()]);
    }

    /// <summary>Makes a key and its line, and stores nothing.</summary>
    /// <exception cref="ArgumentException">The name is not valid, or the role does not allow these limits.</exception>
    public static (string Key, string Line) Create(string name, ApiKeyRole role, KeyLimits limits, string? user = null)
    {
        if (Secrets.AreIn(name))
            throw new ArgumentException("This is an API key, not the name of one.");
        if (!IsName(name))
            throw new ArgumentException(
                $"'{name}' is not a valid key name: use 1 to 64 letters of one alphabet, digits, '.', '_', '-' and '@'.");
        var key = NewSecret();
        return (key, new ApiKey(name, HashOf(key), role) { Limits = limits, User = user }.ToLine());
    }

    public static string NewSecret() => Prefix + RandomNumberGenerator.GetString(Alphabet, RandomCharacters);

    /// <summary>Gives the key of that name a new secret. Its user, role and limits stay.</summary>
    /// <returns>The new secret. Null: there is no such key.</returns>
    /// <inheritdoc cref="SetRole"/>
    public string? Replace(string name)
    {
        var secret = NewSecret();
        // In a file that was written by hand, keys of several users can have one name.
        if (List().Count(key => key.IsNamed(name)) > 1)
            throw new ArgumentException($"Several keys have the name '{name}'. Give each its own name in {FilePath}.");
        return Change(name, key => key.WithSecret(secret)) ? secret : null;
    }

    public static ArgumentException NameTaken(string name) => new($"A key named '{name}' already exists. Revoke it first, or choose another name.");

    /// <summary>Takes every key of that name out; false when there is none.</summary>
    /// <exception cref="ArgumentException">It is a key; the message has its name.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public bool Revoke(string name)
    {
        RefuseKey(name);
        using var turn = Lock();
        var lines = Lines();
        var left = lines.Where((line, i) => Parse(line, i)?.IsNamed(name) != true).ToArray();
        if (left.Length == lines.Length)
            return false;
        Write(left);
        return true;
    }

    /// <summary>Gives every key of that name another role; false when there is none.</summary>
    /// <exception cref="ArgumentException">It is a key; the message has its name.</exception>
    /// <exception cref="InvalidDataException">A line of the file is malformed; nothing was changed.</exception>
    /// <exception cref="IOException">The file cannot be written, or somebody else is changing it.</exception>
    public bool SetRole(string name, ApiKeyRole role) => Change(name, key => key with { Role = role });

    /// <summary>Gives every key of that name other limits, and its user's other keys the same budget; false when there is none.</summary>
    /// <inheritdoc cref="SetRole"/>
    public bool SetLimits(string name, Func<KeyLimits, KeyLimits> change) =>
        Change(name, key => key with { Limits = change(key.Limits) }, sharesBudget: true);

    /// <summary>As files and commands have it.</summary>
    public static string NameOf(ApiKeyRole role) => role switch { ApiKeyRole.Admin => "admin", ApiKeyRole.Invitation => "invitation", _ => "user" };

    public static ApiKeyRole? RoleOf(string name) =>
        name switch { "admin" => ApiKeyRole.Admin, "user" => ApiKeyRole.User, "invitation" => ApiKeyRole.Invitation, _ => null };

    /// <summary>Names are shown, logged and proposed: a key in the place of one would be too.</summary>
    private void RefuseKey(string name)
    {
        if (Secrets.AreIn(name))
            throw new ArgumentException($"This is an API key, not the name of one{(List().FirstOrDefault(k => k.Hash == HashOf(name)) is { } known ? $": its name is '{known.Name}'" : "")}.");
    }

    private string[] Lines() => Path.Exists(FilePath) ? TextFile.ReadLines(FilePath) : [];

    private bool Change(string name, Func<ApiKey, ApiKey> change, bool sharesBudget = false)
    {
        RefuseKey(name);
        using var turn = Lock();
        var lines = Lines();
        ApiKey? changed = null;
        Rewrite(key => key.IsNamed(name) ? changed = change(key) : null);
        if (changed is null)
            return false;
        if (sharesBudget)
            Rewrite(key => !key.IsNamed(name) && key.WithBudgetOf(changed) is var next && next != key ? next : null);
        Write(lines);
        return true;

        void Rewrite(Func<ApiKey, ApiKey?> next)
        {
            for (var i = 0; i < lines.Length; i++)
                if (Parse(lines[i], i) is { } key && next(key) is { } other)
                    lines[i] = other.ToLine() + (lines[i].IndexOf('#') is >= 0 and var comment ? "  " + lines[i][comment..] : "");
        }
    }

    /// <summary>Null for a line without a key.</summary>
    private ApiKey? Parse(string line, int index)
    {
        try
        {
            return ApiKey.Parse(line);
        }
        catch (ArgumentException fault)
        {
            throw new InvalidDataException($"{FilePath}, line {index + 1}: {fault.Message}");
        }
    }

    private FileStream Lock()
    {
        DurableFile.MakeFolder(Path.GetDirectoryName(RealPath)!);
        return new(RealPath + ".lock", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, 1, FileOptions.DeleteOnClose);
    }

    private void Write(string[] lines)
    {
        var (real, bytes) = (RealPath, Encoding.UTF8.GetBytes(string.Concat(lines.Select(l => l + "\n"))));
        // A larger file could not be read again, and then no key would work.
        if (bytes.Length > TextFile.MostBytes)
            throw new IOException($"{FilePath} would be larger than {TextFile.MostBytes >> 20} MiB. Revoke some keys first.");
        DurableFile.Write(real, bytes);
    }
}
