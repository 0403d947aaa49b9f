using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;

namespace Mesh.Inference.PromptCache;

/// <summary>What one model has in the folder.</summary>
/// <param name="Model">The expert's name; empty for files of an earlier release, which no model reads.</param>
public sealed record CachedModel(string Model, int Files, long Bytes, DateTimeOffset LastUsed);

/// <summary>
/// The folder in which all models of a machine save conversations. Several processes may use it at once. It leaves other files alone.
/// Where the folder cannot be read, its methods throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </summary>
public sealed partial class PromptCacheFolder(string path, TimeProvider time)
{
    internal const string Extension = ".block";

    /// <summary>A file that was unused for so long is deleted.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Running models write nothing that was last used before this. A date in the future shows that the clock was set back.</summary>
    internal DateTimeOffset Cleared => File.GetLastWriteTimeUtc(Marker) is var date && date <= time.GetUtcNow() ? date : DateTimeOffset.MinValue;

    private string Marker => Path.Combine(path, "cleared");

    /// <summary>Deletes what has expired, and sums up the rest by model.</summary>
    public IReadOnlyList<CachedModel> Sweep() =>
    [
        .. from file in Expire()
           group file by ModelOf(file) into model
           select new CachedModel(model.Key, model.Count(), model.Sum(file => file.Length), model.Max(file => file.LastWriteTimeUtc)),
    ];

    /// <returns>The bytes that were deleted.</returns>
    public long Clear()
    {
        if (!Directory.Exists(path))
            return 0;
        // A full disk has room for the marker only afterwards.
        var bytes = DeleteAll();
        File.Delete(Marker);
        Platform.Files.OwnerOnly.CreateFile(Marker).Dispose();
        File.SetLastWriteTimeUtc(Marker, time.GetUtcNow().UtcDateTime);
        return bytes + DeleteAll();
    }

    /// <summary>Deletes what one model has saved. It must be unloaded, or it may write again.</summary>
    public void Clear(ExpertId model)
    {
        foreach (var file in Files().Where(file => ModelOf(file) == model.Value))
            File.Delete(file.FullName);
    }

    /// <returns>The files that are left.</returns>
    internal List<FileInfo> Expire() => Files().FindAll(file => time.GetUtcNow() - file.LastWriteTimeUtc < Lifetime || !TryDelete(file.FullName));

    internal static bool TryDelete(string file)
    {
        try
        {
            File.Delete(file);
            return true;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string ModelOf(FileInfo file) => OwnFile().Match(file.Name).Groups["model"].Value;

    private long DeleteAll()
    {
        var files = Files();
        files.ForEach(file => File.Delete(file.FullName));
        return files.Sum(file => file.Length);
    }

    private List<FileInfo> Files() =>
        Directory.Exists(path) ? [.. new DirectoryInfo(path).EnumerateFiles().Where(file => OwnFile().IsMatch(file.Name) && file.Exists)] : [];

    /// <summary>It also matches what a crash left unfinished.</summary>
    [GeneratedRegex(@"^((?<model>.+)\.[0-9a-f]{16}\.[0-9a-f]{32}\.block|[0-9a-f]{16}-[0-9a-f]{32}\.anchor)")]
    private static partial Regex OwnFile();
}
