using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Hosting.Starting;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Backups;

/// <summary>What a backup knows beside the mesh's files.</summary>
/// <param name="Settings">Those that the restored mesh starts with.</param>
/// <param name="OtherSettings">The names of those that are not restored.</param>
/// <param name="Models">Named at the last start.</param>
/// <param name="Fingerprints">Of the models' files, by path.</param>
/// <param name="Roots">See <see cref="ModelFinder.RootsOf"/>.</param>
public sealed record Manifest(
    DateTimeOffset Created, Dictionary<string, string> Settings, string[] OtherSettings, StartEntry[] Models,
    Dictionary<string, string> Fingerprints, string[] Roots);

/// <param name="Entry">Of <c>Mesh:Models</c>.</param>
/// <param name="Catalogue">What a path stood for, with absolute paths. Null for a name.</param>
public sealed record StartEntry(string Entry, JsonObject? Catalogue, bool IsFolder);

/// <summary>The ZIP archive inside a backup. Its names are paths in the data folder.</summary>
public static class BackupArchive
{
    public const long MaxBytes = 32L << 30;

    private const int MaxFiles = 100_000, MaxManifestBytes = 64 << 20;
    private const string ManifestName = "manifest.json";

    /// <summary>The files and folders that are copied as they are. Base weights and caches are not among them.</summary>
    public static readonly string[] Copied =
    [
        "nodes", "governance", "api-keys", "server-keys", "allowed-files", "selfprompt", "self-prompt", "readers", "gate.json",
        "feedback.jsonl", "labels.jsonl", "labels.old.jsonl", "phone-key", "mcp.json",
    ];

    /// <summary>All that a restore may create in the data folder.</summary>
    public static readonly string[] Restored = [.. Copied, StateFile.Folder, RestoredFolder.Name];

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public static void Add(ZipArchive zip, string name, string path)
    {
        // The mesh must stay free to append to the file, or to replace it.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var entry = zip.CreateEntry(name).Open();
        file.CopyTo(entry);
    }

    public static void Add(ZipArchive zip, Manifest manifest)
    {
        using var entry = zip.CreateEntry(ManifestName).Open();
        JsonSerializer.Serialize(entry, manifest, Json);
    }

    /// <exception cref="InvalidDataException">It is too large, or has a name that is not allowed.</exception>
    public static Manifest Check(ZipArchive zip)
    {
        // .NET inflates no more than an entry's stated length.
        if (zip.Entries.Count > MaxFiles || zip.Entries.Sum(entry => (double)Math.Max(entry.Length, entry.CompressedLength)) > MaxBytes)
            throw new InvalidDataException($"A backup holds at most {MaxFiles} files and {MaxBytes >> 30} GB.");
        if (zip.Entries.FirstOrDefault(entry => entry.FullName != ManifestName && !IsAllowed(entry.FullName)) is { } wrong)
            throw new InvalidDataException($"A backup cannot hold a file named '{wrong.FullName}'.");
        try
        {
            using var manifest = zip.GetEntry(ManifestName) is { Length: <= MaxManifestBytes } found ? found.Open() : Stream.Null;
            return JsonSerializer.Deserialize<Manifest>(manifest, Json) ?? throw new JsonException();
        }
        catch (JsonException fault)
        {
            throw new InvalidDataException("The backup has no valid manifest.", fault);
        }
    }

    /// <summary>Writes only regular files, for their owner alone.</summary>
    /// <inheritdoc cref="Check"/>
    public static Manifest Extract(ZipArchive zip, string folder, CancellationToken cancellationToken)
    {
        var manifest = Check(zip);
        foreach (var entry in zip.Entries.Where(entry => entry.FullName != ManifestName))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var path = Path.GetFullPath(entry.FullName, folder);
            OwnerOnly.MakeFolder(Path.GetDirectoryName(path)!);
            using var content = entry.Open();
            using var file = OwnerOnly.CreateFile(path);
            content.CopyTo(file);
            file.Flush(flushToDisk: true);
        }
        return manifest;
    }

    /// <summary>The same on every system. Windows drops a final dot or space, and reads a colon as a drive or a stream.</summary>
    private static bool IsAllowed(string name) => name.Split('/') is var parts && Restored.Contains(parts[0])
        && parts.All(part => part is [.., not ('.' or ' ')] && !part.Any(c => c is '\\' or ':' || char.IsControl(c)));
}
