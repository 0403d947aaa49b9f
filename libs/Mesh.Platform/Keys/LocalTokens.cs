using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Platform.Keys;

/// <summary>
/// Secrets that prove that a caller can read the data folder, one file for each holder. They are new at each start, and no backup takes them.
/// A caller sends one as it would an API key.
/// </summary>
public static class LocalTokens
{
    public const string Owner = UserIds.LocalName, Governance = "mesh-governance", Agent = "mesh-selfprompt", AppHost = "mesh-apphost";

    public static readonly IReadOnlyList<string> Services = [Governance, Agent, AppHost];

    private const string Prefix = "mesh-token-";

    public static bool IsToken(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Ends all tokens, and makes those of these holders.</summary>
    /// <exception cref="IOException">The folder cannot be written.</exception>
    public static void Renew(string data, params IEnumerable<string> holders)
    {
        var folder = FileOf(data, "");
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        OwnerOnly.MakeFolder(folder);
        foreach (var holder in holders)
        {
            using var file = OwnerOnly.CreateFile(FileOf(data, holder));
            file.Write(Encoding.UTF8.GetBytes(Prefix + RandomNumberGenerator.GetHexString(64, lowercase: true)));
        }
    }

    /// <returns>Null: there is none, or this account may not read it.</returns>
    public static string? Read(string data, string holder) =>
        File.Exists(FileOf(data, holder)) && BestEffort.Try(() => File.ReadAllText(FileOf(data, holder))) is { } token && IsToken(token) ? token : null;

    public static string FileOf(string data, string holder) => Path.Combine(data, "tokens", holder);
}
