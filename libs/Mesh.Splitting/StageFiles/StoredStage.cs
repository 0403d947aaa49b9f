using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using static Mesh.Platform.Files.BestEffort;

namespace Mesh.Splitting.StageFiles;

/// <summary>
/// A stage's file on disk, whole or in part. Its index lists the pieces that were written, and is locked by whoever writes. Its seal has the stamp that
/// it had when it was last checked. A loaded stage keeps the file open, so that no worker deletes it.
/// </summary>
public sealed record StoredStage(string Path, ExpertId Expert, LayerRange Layers)
{
    public const string IndexSuffix = ".pieces";

    public string IndexPath => Path + IndexSuffix;

    public DateTime Used => File.GetLastWriteTimeUtc(IndexPath);

    public bool IsComplete => File.Exists(SealPath) && Try(() => File.ReadAllText(SealPath)) == FileStamp.Of(Path).Id;

    private string SealPath => Path + ".checked";

    /// <summary>Only a hint: a piece is hashed before it is used. The stream is left where the next record belongs.</summary>
    internal static HashSet<Piece> ReadIndex(Stream index)
    {
        var (pieces, record) = (new HashSet<Piece>(), new byte[Piece.RecordBytes]);
        for (var left = Math.Min(index.Length / record.Length, FileOffer.MaxPieces); left > 0; left--)
        {
            index.ReadExactly(record);
            if (Piece.Read(record) is { } piece)
                pieces.Add(piece);
        }
        return pieces;
    }

    /// <summary>None while it is being written.</summary>
    internal HashSet<Piece> ReadIndex() => Try(() =>
    {
        using var index = File.OpenRead(IndexPath);
        return File.Exists(Path) ? ReadIndex(index) : null;
    }) ?? [];

    public void Seal() => DurableFile.Write(SealPath, Encoding.UTF8.GetBytes(FileStamp.Of(Path).Id));

    /// <summary>The next fetch checks every piece.</summary>
    public void Unseal() => Attempt(() => File.Delete(SealPath));

    public void Touch(TimeProvider time) => Attempt(() => File.SetLastWriteTimeUtc(IndexPath, time.GetUtcNow().UtcDateTime));

    /// <summary>Unless a process writes or runs it. The index goes last, because files are found by it.</summary>
    public void TryDelete() => Attempt(() =>
    {
        using (new FileStream(IndexPath, FileMode.Open, FileAccess.Write, FileShare.None))
        {
            new FileStream(Path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None).Dispose();
            File.Delete(SealPath);
            File.Delete(Path);
        }
        File.Delete(IndexPath);
    });

    private void Attempt(Action change) => Try(() =>
    {
        change();
        return this;
    });
}
