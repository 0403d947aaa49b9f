using System.Text.Json.Nodes;
using Mesh.Tool.Client;

namespace Mesh.Tool.Batches;

/// <summary>Finds or submits the batch of these requests, and waits for it. All its state is in the batches' metadata.</summary>
internal sealed class BatchRun(GovernanceClient router, BatchRequests requests, Terminal terminal, CancellationToken stop)
{
    private const string Route = "v1/batches", HashKey = "requests_sha256", RetryKey = "retry_of";
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2), Timeout = TimeSpan.FromHours(1);
    private readonly string _hash = requests.Hash();
    private readonly List<Batch> _batches = [];   // the first one and its retries

    /// <inheritdoc cref="ResultFile.WriteAsync"/>
    public async Task<string?> RunAsync(ResultFile output, bool retries)
    {
        output.Check();
        foreach (var batch in await new Documents.DocumentClient(router).AllAsync(Route, BatchWire.Default.ListingBatch, stop, "desc"))
            if (batch.Status != "failed" && batch.Metadata?.GetValueOrDefault(HashKey) == _hash
                && (_batches is [] || batch.Id == _batches[0].Metadata![RetryKey]))
                _batches.Insert(0, batch);
        if (_batches.FirstOrDefault()?.Metadata![RetryKey] != ""
            || !await _batches.SelectMany(batch => batch.Results).ToAsyncEnumerable().AllAsync((file, _) => ExistsAsync(file), stop))
            _batches.Clear();   // some results have expired or were deleted
        var submits = _batches is [] || (retries && _batches[^1].HasEnded && await OpenRows(_batches).AnyAsync(stop));
        if (submits)
            _batches.Add(await SubmitAsync());
        terminal.Say($"{(submits ? "Submitted" : "Attached to")} {_batches[^1].Id}. Ctrl+C does not cancel it.");
        try
        {
            return await WaitAsync(output);
        }
        catch (Exception) when (_batches[^1].Status != "failed")
        {
            terminal.Say($"The batch stays in the mesh. To come back, repeat the command{(retries ? " without --retry" : "")}.");
            File.Delete(output.Unfinished);
            throw;
        }
    }

    private async Task<Batch> SubmitAsync()
    {
        var (name, lines) = (Path.GetFileName(requests.Input.Name), OpenRows(_batches).Select(requests.LineOf));
        var file = (await router.PostAsync("v1/files", () => new MultipartFormDataContent
        {
            { new StringContent("batch"), "purpose" },
            { new StringContent("86400"), "\"expires_after[seconds]\"" },   // in case the command is not there to delete it
            new LinesContent(lines) { Headers = { ContentDisposition = new("form-data") { Name = "file", FileNameStar = name } } },
        }, Timeout, stop)).GetProperty("id").GetString();
        var batch = new JsonObject { ["input_file_id"] = file, ["endpoint"] = requests.Endpoint, ["completion_window"] = "24h" };
        batch["metadata"] = new JsonObject { [HashKey] = _hash, [RetryKey] = _batches.LastOrDefault()?.Id ?? "" };
        return router.Read(await router.PostAsync(Route, batch.ToJsonString(), stop), BatchWire.Default.Batch);
    }

    private async Task<string?> WaitAsync(ResultFile output)
    {
        using var line = new Conversations.ProgressLine(terminal.Error.Profile.Out.Writer);
        var (isValidated, paused, minute, lost) = (false, (string?)null, 0L, (long?)null);
        for (; ; await Task.Delay(PollInterval, terminal.Clock, stop))
            try
            {
                var batch = _batches[^1] = await router.GetAsync($"{Route}/{_batches[^1].Id}", BatchWire.Default.Batch, stop);
                line.Dispose();
                if (!isValidated && batch.Status != "validating")
                    await EndValidationAsync(batch);
                if (batch.HasEnded)
                    return await output.WriteAsync(MergeAsync(_batches));
                if (batch.Mesh.Paused != paused)
                    terminal.SayPlain(batch.Mesh.Paused is { } why ? $"Paused: {why}" : "The batch goes on.");
                (isValidated, paused, lost) = (batch.Status != "validating", batch.Mesh.Paused, null);
                if (terminal.Error.Profile.Out.IsTerminal)
                    line.Write(Plain.Of(batch.Progress));
                else if (isValidated && Interlocked.Exchange(ref minute, terminal.Now / 60) != minute)
                    terminal.SayPlain(batch.Progress);
            }
            catch (ToolException fault) when (terminal.Now - (lost ?? terminal.Now) < Timeout.TotalSeconds
                && fault is { Code: ExitCode.Unreachable or ExitCode.TimedOut } or { Reason: "rate_limit_exceeded" })
            {
                if (lost is null)
                    terminal.Say($"Trying again for up to an hour: {fault.Message}");
                lost ??= terminal.Now;
            }
    }

    private async Task EndValidationAsync(Batch batch)
    {
        if (await ExistsAsync(batch.InputFileId))
            await router.RemoveAsync($"v1/files/{batch.InputFileId}", stop);
        var rows = batch.Errors is null ? [] : await OpenRows(_batches[..^1]).Select(row => row.Number).ToArrayAsync(stop);
        foreach (var error in (batch.Errors?.Data ?? []).GroupBy(one => one.Message,
            one => one.Line is { } line ? $"{requests.Input.Unit} {rows[line - 1]}" : "as a whole"))
            terminal.Say($"{requests.Input.Name}, {Plain.Some([.. error])}: {error.Key}");
        if (batch.Status == "failed")
            throw ToolException.Usage("The mesh refused the batch, and no row has run.");
    }

    private async ValueTask<bool> ExistsAsync(string file) => await router.FindBytesAsync($"v1/files/{file}", stop) is not null;

    private IAsyncEnumerable<Row> OpenRows(List<Batch> batches) =>
        MergeAsync(batches).Where(one => requests.Read(one.Result).Error is not null).Select(one => one.Row);

    /// <summary>Each row with its latest result. Every file is in the rows' order, so one line of each is enough to hold.</summary>
    private IAsyncEnumerable<(Row Row, JsonNode? Result)> MergeAsync(List<Batch> batches) => batches.SelectMany(batch => batch.Results)
        .Aggregate(requests.Input.Read().Select(row => (row, (JsonNode?)null)).ToAsyncEnumerable(), OverlayAsync);

    private async IAsyncEnumerable<(Row, JsonNode?)> OverlayAsync(IAsyncEnumerable<(Row, JsonNode?)> rows, string file)
    {
        await using var lines = router.DownloadLinesAsync($"v1/files/{file}/content", stop).GetAsyncEnumerator();
        JsonNode? next = null;
        await foreach (var (row, earlier) in rows)
        {
            next ??= await lines.MoveNextAsync() ? JsonNode.Parse(lines.Current) : null;
            yield return (row, (string?)next?["custom_id"] == requests.IdOf(row) ? Interlocked.Exchange(ref next, null) : earlier);
        }
    }
}
