using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Power;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Gateway;

/// <summary>Fetches the missing files of one expert from a machine. A file gets its name only when it is whole and right, and replaces none.</summary>
/// <param name="ask">Gets the reply to a path below the machine's <c>/experts/NAME/</c>.</param>
internal sealed class LostFiles(LostModel lost, ModelRoots roots, FileHashes hashes, Func<string, CancellationToken, Task<byte[]>> ask)
{
    /// <summary>Stays free on the disk.</summary>
    private const long Reserve = 64L << 20;

    private readonly string[] _paths = [.. SplitFile.All(lost.Spec.ModelPath), .. lost.Spec.Adapters.Select(adapter => adapter.Path)];

    /// <summary>Called before a file is fetched, with its path.</summary>
    public Action<string> OnFetching { get; init; } = _ => { };

    /// <returns>False: nothing is missing here, or another gateway of this computer is at it.</returns>
    /// <exception cref="InvalidDataException">The machine has other files.</exception>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public async Task<bool> FetchAsync(CancellationToken cancellationToken)
    {
        if (!_paths.Any(IsMissing))
            return false;
        // The digest proves the machine's list of hashes, and each hash then proves a file.
        var files = JsonSerializer.Deserialize<OfferedFile?[]>(await ask("files", cancellationToken), JsonSerializerOptions.Web) ?? [];
        if (files.Length != _paths.Length || !files.All(file => file is { Sha256.Length: 64, Bytes: > 0 })
            || ModelIdentities.DigestOf(lost.Spec, [.. files.Select(file => file!.Sha256)]) != lost.Digest)
            throw new InvalidDataException("Its files are not those that the mesh had.");
        foreach (var (index, path) in _paths.Index())
            if (IsMissing(path) && !await FetchAsync(index, files[index]!, ModelRoots.RealPath(path), cancellationToken))
                return false;
        return true;
    }

    /// <summary>The roots decide, so nothing is written where no model may lie.</summary>
    private bool IsMissing(string path)
    {
        try
        {
            roots.Resolve(path);
            return false;
        }
        catch (ExpertRefusedException refused)
        {
            return LostModel.IsReason(refused.Message);
        }
    }

    /// <summary>Goes on where an earlier try has stopped.</summary>
    private async Task<bool> FetchAsync(int index, OfferedFile file, string path, CancellationToken cancellationToken)
    {
        var (folder, unfinished) = (Path.GetDirectoryName(path)!, path + ".partial");
        // It may be on a disk that is not mounted. The file would then fill another one.
        if (!Directory.Exists(folder))
            throw new IOException($"The folder {folder} does not exist. Create it to get the file back.");
        bool isRight;
        await using (var partial = FileLock.TryTake(unfinished))
        {
            if (partial is null)
                return false;
            // Another gateway may just have finished it.
            isRight = !File.Exists(path) && await FillAsync(partial, index, file, path, cancellationToken);
        }
        if (!isRight)
        {
            File.Delete(unfinished);
            return File.Exists(path) ? true : throw new InvalidDataException($"What it sent for {path} has the wrong hash.");
        }
        File.Move(unfinished, path);
        DurableFile.FlushFolder(folder);
        hashes.Remember(path, file.Sha256);
        return true;
    }

    /// <returns>Whether its hash is right.</returns>
    private async Task<bool> FillAsync(FileStream partial, int index, OfferedFile file, string path, CancellationToken cancellationToken)
    {
        if (file.Bytes - partial.Seek(0, SeekOrigin.End) is > 0 and var left && left > new DriveInfo(Path.GetDirectoryName(path)!).AvailableFreeSpace - Reserve)
            throw new IOException($"{path} needs {Sizes.Of(left)} of disk space.");
        OnFetching(path);
        using var awake = KeepAwake.Shared.Hold();
        while (partial.Position < file.Bytes)
        {
            var piece = await ask($"files/{index}/{partial.Position}", cancellationToken);
            if (piece.Length == 0 || piece.Length > file.Bytes - partial.Position)
                return false;
            await partial.WriteAsync(piece, cancellationToken);
        }
        partial.Flush(flushToDisk: true);
        partial.Position = 0;
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(new BufferedStream(partial, 1 << 20), cancellationToken)) == file.Sha256;
    }
}
