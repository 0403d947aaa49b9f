using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Checks a batch's file, and makes rows of its lines. To do it again, or twice at once, does no harm.</summary>
internal sealed class BatchValidator(
    BatchStore store, FileStore files, ContentStore contents, SenderCheck senders, ILineRoutes routes, TimeProvider time)
{
    private const int ChunkLines = 200, ChunkChars = 1 << 20;

    /// <exception cref="ApiException">It cannot be checked now.</exception>
    public async Task ValidateAsync(Batch batch, CancellationToken cancellationToken)
    {
        var sender = await senders.IdentifyAsync(batch.Sender, cancellationToken);
        var found = new Findings();
        try
        {
            var file = await files.GetAsync(sender.Caller, batch.InputFile, cancellationToken);
            await ReadAsync(batch, sender, contents.ReadAsync(file, cancellationToken), found, cancellationToken);
        }
        catch (ApiException gone) when (gone.Kind == ErrorKind.NotFound)
        {
            found.Fatal.Add(new(gone.Code, "The input file was deleted before it had been read.", "input_file_id"));
        }
        if (found is { Total: 0, Fatal: [] })
            found.Fatal.Add(new("empty_file", "The file has no requests."));
        var now = time.GetUtcNow().UtcTicks;
        await store.ChangeAsync(batch.Id, (_, old) => old.Status != BatchStatus.Validating ? old
            : found.Fatal is [_, ..] ? old with { Status = BatchStatus.Failed, Errors = found.Fatal, Ended = now, Due = 0, Paused = null }
            : old with
            {
                Status = BatchStatus.InProgress,
                Errors = found.Refusals,
                Started = now,
                Due = 0,
                Paused = null,
                Model = found.Model,
                Total = found.Total,
                Failed = found.Refused,
            }, cancellationToken);
    }

    private async Task ReadAsync(Batch batch, MeshIdentity sender, IAsyncEnumerable<byte[]> parts, Findings found, CancellationToken cancellationToken)
    {
        var (input, rows, chars) = (new InputLines(batch), new List<FormattableString>(), 0);
        await foreach (var (place, bytes) in InputLines.SplitAsync(parts))
        {
            try
            {
                if (++found.Total > Batch.MaxLines)
                    throw ApiErrors.Invalid(null, $"A batch can have {Batch.MaxLines:N0} requests. Split the file.", "too_many_requests");
                var (line, body) = input.Read(place, bytes.Span);
                var refusal = await routes.CheckAsync(batch, sender, body, cancellationToken);
                if (refusal is { Fault: { Kind: ErrorKind.Unavailable or ErrorKind.NotFound } fatal })
                    throw fatal;
                if (refusal is { Fault: { } fault } && ++found.Refused <= Batch.MaxErrors)
                    found.Refusals.Add(new(fault.Code, fault.Message, fault.Parameter, place));
                found.Model ??= line.Model;
                rows.Add($"""
                    ({batch.Id}, {place}, {line.CustomId}, {line.Model}, {InputLines.SortKeyOf(line.Model, body)}, 0,
                        {Sql.Raw(refusal is null ? "0, FALSE" : "NULL, TRUE")}, {line.Body}, {(refusal is null ? "" : line.ResultOf(refusal).Json)})
                    """);
                chars += line.Body.Length;
            }
            catch (ApiException wrong) when (wrong.Kind != ErrorKind.Unavailable)
            {
                found.Fatal.Add(new(wrong.Code, wrong.Message, wrong.Parameter, place));
                // All further lines would say the same.
                if (found.Fatal.Count == Batch.MaxErrors || wrong.Code is "too_many_requests" or "model_not_found")
                    return;
            }
            if ((rows.Count == ChunkLines || chars > ChunkChars) && !await AddAsync())
                return;
        }
        await AddAsync();

        async Task<bool> AddAsync()
        {
            var now = await store.ChangeAsync(batch.Id, (sql, old) =>
            {
                if (old.Status == BatchStatus.Validating && found.Fatal is [])
                    rows.ForEach(row => sql.Run($"INSERT INTO batch_lines VALUES {row} ON CONFLICT DO NOTHING"));
                return old;
            }, cancellationToken);
            (rows, chars) = ([], 0);
            return now?.Status == BatchStatus.Validating;
        }
    }

    private sealed class Findings
    {
        /// <summary>With any of these, no line runs.</summary>
        public List<BatchError> Fatal { get; } = [];

        /// <summary>The first of the bodies that their route refuses. The other lines run.</summary>
        public List<BatchError> Refusals { get; } = [];

        public int Refused { get; set; }
        public int Total { get; set; }
        public string? Model { get; set; }
    }
}
