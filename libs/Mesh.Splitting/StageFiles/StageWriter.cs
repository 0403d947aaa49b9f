using Mesh.Inference.Splitting;
using Microsoft.Win32.SafeHandles;
using static Mesh.Platform.Files.BestEffort;

namespace Mesh.Splitting.StageFiles;

/// <summary>Writes a stage's file. It leaves alone what is right already, and copies what another file of the expert has.</summary>
internal sealed class StageWriter : IDisposable
{
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(StageFile.MaxPieceBytes);
    private readonly Dictionary<string, (string Path, long Offset)> _elsewhere = [];
    private readonly HashSet<Piece> _listed;
    private readonly Stream _index;
    private readonly SafeFileHandle _file;
    private readonly bool _isNew;

    /// <param name="index">The file's, locked.</param>
    public StageWriter(StageStore store, StoredStage stored, Stream index, FileOffer offer)
    {
        (_index, _isNew) = (index, !File.Exists(stored.Path));
        stored.Unseal();
        if (_isNew)
            index.SetLength(0);
        _listed = StoredStage.ReadIndex(index);
        // Windows allocates a whole file at once, holes too.
        store.MakeRoom(stored, OperatingSystem.IsWindows() ? (_isNew ? offer.Length : 0) : offer.DataBytes - _listed.Sum(piece => (long)piece.Length));
        foreach (var other in store.FilesOf(stored.Expert).Where(other => other != stored))
            foreach (var piece in other.ReadIndex())
                _elsewhere.TryAdd(piece.Hash, (other.Path, piece.Offset));
        _file = File.OpenHandle(stored.Path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
    }

    /// <summary>A sound file keeps its date, by which load markers know it.</summary>
    public void SetLength(long length)
    {
        if (RandomAccess.GetLength(_file) != length)
            RandomAccess.SetLength(_file, length);
    }

    /// <returns>False: the piece has to be sent.</returns>
    public bool TryFind(Piece piece)
    {
        if (_isNew || !Read(_file, piece.Offset, piece))
        {
            using var other = _elsewhere.TryGetValue(piece.Hash, out var place) ? Try(() => File.OpenHandle(place.Path, share: FileShare.ReadWrite)) : null;
            if (other is null || !Read(other, place.Offset, piece))
                return false;
            Write(piece.Offset, _buffer.AsSpan(0, piece.Length));
        }
        List(piece);
        return true;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(_file, bytes, offset);

    public void List(Piece piece)
    {
        if (!_listed.Add(piece))
            return;
        _index.Write(piece.ToRecord());
        _index.Flush();
    }

    /// <summary>Writes only where it is damaged, so that it stays sparse.</summary>
    public void ClearHole(long from, long to)
    {
        for (; !_isNew && from < to; from += _buffer.Length)
        {
            var part = _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, to - from));
            if (RandomAccess.Read(_file, part, from) == part.Length && !part.ContainsAnyExcept((byte)0))
                continue;
            part.Clear();
            Write(from, part);
        }
    }

    /// <summary>On a thread of its own: it may take minutes, and the tunnel needs the pool.</summary>
    public Task FlushAsync() => Task.Factory.StartNew(() => RandomAccess.FlushToDisk(_file), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose() => _file.Dispose();

    private bool Read(SafeFileHandle file, long offset, Piece piece) =>
        RandomAccess.Read(file, _buffer.AsSpan(0, piece.Length), offset) == piece.Length && Piece.HashOf(_buffer.AsSpan(0, piece.Length)) == piece.Hash;
}
