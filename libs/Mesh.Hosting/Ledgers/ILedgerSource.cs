using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Tiles;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Ledgers;

/// <summary>A ledger somewhere: at an address or in a folder, in the layout of C2SP tlog-tiles. Nothing that it gives is trusted.</summary>
public interface ILedgerSource : ITileSource
{
    /// <summary>What to call it.</summary>
    string Place { get; }

    Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken);

    Task<byte[]?> ITileSource.ReadAsync(Tile tile, CancellationToken stop) => ReadAsync(tile.Path, stop);
}

public sealed class FolderLedger(string folder) : ILedgerSource
{
    public string Place => folder;

    public async Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken)
    {
        var file = Path.Combine(folder, path);
        return File.Exists(file) ? await File.ReadAllBytesAsync(file, cancellationToken) : null;
    }
}

public static class LedgerSources
{
    /// <exception cref="ToolException">There is none.</exception>
    public static async Task<SignedCheckpoint> CheckpointAsync(this ILedgerSource source, CancellationToken cancellationToken)
    {
        var bytes = await source.ReadAsync("checkpoint", cancellationToken) ?? throw new ToolException(ExitCode.Unreachable, $"There is no committed ledger at {source.Place}.");
        try
        {
            return SignedCheckpoint.Parse(TextFile.Tidy(TextFile.Decode(bytes, "It")));
        }
        catch (Exception fault) when (fault is FormatException or InvalidDataException)
        {
            throw ToolException.Unverified($"The checkpoint at {source.Place} is not valid: {fault.Message}");
        }
    }
}
