using System.Security.Cryptography;
using Mesh.Contracts.Timing;
using Mesh.Platform.Files;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageFiles;

/// <summary>The host's end of a fetch.</summary>
/// <param name="progress">Gets the bytes of the pieces that are there, unless the file was complete.</param>
internal sealed class StageReceiver(StageCall call, StageStore store, Action<FileOffer, long> progress, TimeProvider time)
{
    private static readonly TimeSpan LockPollInterval = TimeSpan.FromMilliseconds(100);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var silence = new Deadline(FileOffer.Timeout, time, cancellationToken);
        try
        {
            var offer = await call.ReadAsync<FileOffer>(StageMessage.Begin, silence.Token);
            if (offer is not { Length: <= FileOffer.MaxBytes, DataBytes: > 0, Pieces: > 0 and <= FileOffer.MaxPieces } || offer.DataBytes > offer.Length)
                throw new InvalidDataException("The size of the stage's file is invalid.");
            var stored = store.Of(offer.Order);
            await using (var index = await LockAsync(stored, silence.Token))
                if (!stored.IsComplete)
                {
                    using (var writer = new StageWriter(store, stored, index, offer))
                        await ReceiveAsync(offer, writer, silence);
                    stored.Seal();
                }
            stored.Touch(time);
            await call.WriteAsync(StageMessage.Done, silence.Token);
        }
        catch (Exception fault) when (!silence.Token.IsCancellationRequested)
        {
            await call.FailAsync(fault.Message, silence.Token);
        }
    }

    private async Task<FileStream> LockAsync(StoredStage stored, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (FileLock.TryTake(stored.IndexPath) is { } index)
                return index;
            await Task.Delay(LockPollInterval, time, cancellationToken);
        }
    }

    private async Task ReceiveAsync(FileOffer offer, StageWriter writer, Deadline silence)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var needed = new Queue<Piece>();
        var (offered, offeredBytes, position, done, written) = (0, 0L, 0L, 0L, 0);
        writer.SetLength(offer.Length);
        progress(offer, 0);
        await call.WriteAsync(StageMessage.Incomplete, silence.Token);
        while (offered < offer.Pieces || needed.Count > 0)
        {
            var answer = await call.ReadAsync(silence.Token) switch
            {
                StageMessage.Piece when offered < offer.Pieces && needed.Count <= FileOffer.MaxOpenPieces => OnPiece(call.Body.Span),
                StageMessage.Data when needed.TryPeek(out var piece) && written + call.Body.Length <= piece.Length => OnData(piece, call.Body.Span),
                var other => throw StageCall.Unexpected(other),
            };
            silence.Set(FileOffer.Timeout);
            await call.WriteAsync(answer, silence.Token);
            progress(offer, done);
        }
        writer.ClearHole(position, offer.Length);
        await writer.FlushAsync();

        StageMessage OnPiece(ReadOnlySpan<byte> record)
        {
            if (Piece.Read(record) is not { } piece || piece.Offset < position || piece.End > offer.Length || offeredBytes + piece.Length > offer.DataBytes)
                throw new InvalidDataException("A piece does not fit the stage's file.");
            writer.ClearHole(position, piece.Offset);
            (offered, offeredBytes, position) = (offered + 1, offeredBytes + piece.Length, piece.End);
            if (writer.TryFind(piece))
            {
                done += piece.Length;
                return StageMessage.Have;
            }
            needed.Enqueue(piece);
            return StageMessage.Need;
        }

        StageMessage OnData(Piece piece, ReadOnlySpan<byte> bytes)
        {
            hash.AppendData(bytes);
            writer.Write(piece.Offset + written, bytes);
            (written, done) = (written + bytes.Length, done + bytes.Length);
            if (written < piece.Length)
                return StageMessage.Written;
            if (Convert.ToHexString(hash.GetHashAndReset()) != piece.Hash)
                throw new InvalidDataException("A piece of the stage's file has the wrong hash.");
            writer.List(needed.Dequeue());
            written = 0;
            return StageMessage.Written;
        }
    }
}
