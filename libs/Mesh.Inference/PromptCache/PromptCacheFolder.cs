using System.Globalization;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Platform.Files;

namespace Mesh.Inference.PromptCache;

/// <summary>What one model has in the folder.</summary>
/// <param name="Model">The expert's name.</param>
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
    internal DateTimeOffset Cleared => DateOf(Marker);

    private string Marker => Path.Combine(path, "cleared");

    /// <summary>Deletes what has expired, and sums up the rest by model.</summary>
    public IReadOnlyList<CachedModel> Sweep()
    {
        foreach (var marker in Files(DeletionMarker()).Where(file => time.GetUtcNow() - file.LastWriteTimeUtc > 2 * PromptDeletions.Lifetime))
            TryDelete(marker.FullName);
        return
        [
            .. from file in Expire()
               group file by ModelOf(file) into model
               select new CachedModel(model.Key, model.Count(), model.Sum(file => file.Length), model.Max(file => file.LastWriteTimeUtc)),
        ];
    }

    /// <returns>When some process has carried it out in this folder. Null: none has.</returns>
    public DateTimeOffset? FindDone(PromptDeletion deletion) =>
        MarkerOf(deletion.Owner) is var marker && File.Exists(marker) && File.ReadAllBytes(marker).AsSpan().SequenceEqual(BitConverter.GetBytes(deletion.Stamp))
            ? File.GetLastWriteTimeUtc(marker)
            : null;

    /// <summary>Deletes an owner's files of all models, and those that have no owner.</summary>
    /// <returns>How many there were.</returns>
    public int Delete(PromptDeletion deletion)
    {
        OwnerOnly.MakeFolder(path);
        // The marker says that it is done, and stops late writers. So files are deleted before and after it.
        var count = DeleteAll(IsOwners).Count;
        Mark(MarkerOf(deletion.Owner), BitConverter.GetBytes(deletion.Stamp));
        return count + DeleteAll(IsOwners).Count;

        bool IsOwners(FileInfo file) => new CacheScope(OwnerOf(file) ?? 0, 0).IsDeletedWith(deletion.Owner);
    }

    /// <returns>The bytes that were deleted.</returns>
    public long Clear()
    {
        if (!Directory.Exists(path))
            return 0;
        // A full disk has room for the marker only afterwards.
        var files = DeleteAll(_ => true);
        Mark(Marker, []);
        return files.Concat(DeleteAll(_ => true)).Sum(file => file.Length);
    }

    /// <summary>Deletes what one model has saved. It must be unloaded, or it may write again.</summary>
    public void Clear(ExpertId model) => DeleteAll(file => ModelOf(file) == model.Value);

    /// <summary>As <see cref="Cleared"/>, for one owner.</summary>
    internal DateTimeOffset DeletedAt(ulong owner) => DateOf(MarkerOf(owner));

    /// <summary>Files from before format 41 expire at once. They name no owner, so nobody may get them, and no deletion would find them.</summary>
    /// <returns>The files that are left.</returns>
    internal List<FileInfo> Expire() => Files(OwnFile())
        .FindAll(file => (OwnerOf(file) is not null && time.GetUtcNow() - file.LastWriteTimeUtc < Lifetime) || !TryDelete(file.FullName));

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

    private static ulong? OwnerOf(FileInfo file) => OwnFile().Match(file.Name).Groups["owner"] is { Success: true } owner
        ? ulong.Parse(owner.ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
        : null;

    private string MarkerOf(ulong owner) => Path.Combine(path, $"{owner:x16}.deleted");

    private DateTimeOffset DateOf(string marker) =>
        File.GetLastWriteTimeUtc(marker) is var date && date <= time.GetUtcNow() ? date : DateTimeOffset.MinValue;

    private void Mark(string marker, ReadOnlySpan<byte> content)
    {
        File.Delete(marker);
        using (var file = OwnerOnly.CreateFile(marker))
            file.Write(content);
        File.SetLastWriteTimeUtc(marker, time.GetUtcNow().UtcDateTime);
    }

    private List<FileInfo> DeleteAll(Predicate<FileInfo> goes)
    {
        var files = Files(OwnFile()).FindAll(goes);
        files.ForEach(file => File.Delete(file.FullName));
        return files;
    }

    private List<FileInfo> Files(Regex name) =>
        Directory.Exists(path) ? [.. new DirectoryInfo(path).EnumerateFiles().Where(file => name.IsMatch(file.Name) && file.Exists)] : [];

    /// <summary>It also matches what a crash left unfinished.</summary>
    [GeneratedRegex(@"^((?<model>.+)\.[0-9a-f]{16}\.((?<owner>[0-9a-f]{16})-)?[0-9a-f]{32}\.block|[0-9a-f]{16}-[0-9a-f]{32}\.anchor)")]
    private static partial Regex OwnFile();

    [GeneratedRegex(@"^[0-9a-f]{16}\.deleted$")]
    private static partial Regex DeletionMarker();
}
