using System.Collections.Concurrent;
using System.Security.Cryptography;
using Mesh.Contracts.Documents;
using Mesh.Platform.Files;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Documents;

/// <summary>Brings a collection up to date with folders. Each step compares anew, so it may be stopped and repeated at any point.</summary>
/// <param name="stored">The collection's files before that.</param>
internal sealed class FolderSync(DocumentClient client, KnownFolders known, CollectionFile[] stored, SyncReport report, Terminal terminal)
{
    private const int MaxUploads = 4;

    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(50), MaxPoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(10);

    public async Task RunAsync(FolderScan[] scans, CollectionFile[] gone, CancellationToken cancellationToken)
    {
        // Names are saved before their upload and after their removal, so that a later sync knows every file from here.
        var files = Claim(scans);
        known.Save();
        await terminal.Error.Progress().AutoClear(true).StartAsync(async progress =>
        {
            foreach (var file in gone)
            {
                await client.RemoveAsync(report.Collection, file, cancellationToken);
                report.Removed.Add(file.Mesh.Filename);
            }
            known.All.ForEach(folder => folder.Names.ExceptWith(report.Removed));
            known.Save();
            await UploadAsync(files, progress, cancellationToken);
            known.Dispose();
            await WaitAsync(progress, cancellationToken);
        });
        foreach (var file in await client.FilesAsync(report.Collection, cancellationToken))
            if (files.ContainsKey(file.Mesh.Filename) && (file.LastError?.Message ?? file.Mesh.Warning) is { } note)
                (file.LastError is null ? report.Warnings : report.Failed).Add(new(file.Mesh.Filename, note));
    }

    /// <returns>The path for each name that no other folder has.</returns>
    private Dictionary<string, string> Claim(FolderScan[] scans)
    {
        Dictionary<string, string> files = [];
        foreach (var scan in scans)
            foreach (var (name, path) in scan.Files)
                if (known.All.Find(other => !ReferenceEquals(other, scan.Folder) && other.Names.Contains(name)) is { } owner)
                    report.Failed.Add(new(name, $"A file of {owner.Root} has this name in the collection. Rename {path}."));
                else if (files.TryAdd(name, path))
                    scan.Folder.Names.Add(name);
        return files;
    }

    private async Task UploadAsync(Dictionary<string, string> files, ProgressContext progress, CancellationToken cancellationToken)
    {
        // A file may have failed for a cause that has passed, such as a full quota.
        var hashes = stored.Where(file => file.LastError is null).Select(file => (file.Mesh.Filename, file.Mesh.Sha256)).ToHashSet();
        var (failed, unchanged) = (new ConcurrentBag<FileNote>(), 0);
        var bar = files.Count == 0 ? null : progress.AddTask("Uploading", maxValue: files.Count);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxUploads, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(files, options, async (file, token) =>
        {
            try
            {
                var bytes = TextFile.ReadBytes(file.Value, Document.MaxBytes);
                if (hashes.Contains((file.Key, Convert.ToHexStringLower(SHA256.HashData(bytes)))))
                    Interlocked.Increment(ref unchanged);
                else
                    await client.UploadAsync(report.Collection, file.Key, bytes, token);
            }
            catch (Exception fault) when (fault is IOException or InvalidDataException || IsAboutFile(fault))
            {
                failed.Add(new(file.Key, fault.Message));
            }
            bar!.Increment(1);
        });
        report.Failed.AddRange(failed);
        (report.Uploaded, report.Unchanged) = (files.Count - unchanged - failed.Count, unchanged);
    }

    /// <summary>Any other refusal, such as a full quota, would meet the next file too.</summary>
    private static bool IsAboutFile(Exception fault) => fault is ToolException { Reason: "invalid_value" or "file_too_large" };

    private async Task WaitAsync(ProgressContext progress, CancellationToken cancellationToken)
    {
        ProgressTask? bar = null;
        var (left, embedded, changed) = (0, 0L, 0L);
        for (var pause = FirstPoll; ; pause = pause * 2 < MaxPoll ? pause * 2 : MaxPoll)
        {
            report.Collection = await client.GetAsync(report.Collection, cancellationToken);
            if ((report.Collection.FileCounts.InProgress, report.Collection.Mesh.Embedded) is var now && now != (left, embedded))
                ((left, embedded), changed) = (now, terminal.Clock.GetTimestamp());
            bar?.Value = bar.MaxValue - left;
            if (left == 0)
                return;
            bar ??= progress.AddTask("Indexing", maxValue: left);
            if (terminal.Clock.GetElapsedTime(changed) > StallTimeout)
                throw new ToolException(ExitCode.TimedOut, $"All is uploaded, but no file was indexed for {Durations.Text(StallTimeout)}. "
                    + "The mesh goes on when it is idle. `mesh docs list` shows how far it is.");
            await Task.Delay(pause, terminal.Clock, cancellationToken);
        }
    }
}
