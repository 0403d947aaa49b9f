using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts;
using Mesh.Contracts.Texts;
using Mesh.Contracts.Timing;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Network;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Client;

/// <summary>Governance as a router passes it on. Every call has a deadline; every fault says what to do about it.</summary>
internal sealed class GovernanceClient : IDisposable
{
    private const int MostBytes = 64 << 20;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MajorityTimeout = TimeSpan.FromSeconds(30), RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Rate limits count by the minute.</summary>
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Longest silence of a stream. A router sends comments while a model loads or reads a prompt.</summary>
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromMinutes(15);
    private readonly HttpClient _http;
    private readonly Terminal _terminal;
    private bool _hasToldBusy;

    public GovernanceClient(Uri url, string? apiKey, Terminal terminal)
    {
        _terminal = terminal;
        var handler = HttpHandlers.Proxied(connectTimeout: TimeSpan.FromSeconds(5));
        handler.MaxResponseDrainSize = 0;
        _http = new(handler)
        {
            BaseAddress = url,
            MaxResponseContentBufferSize = MostBytes,
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (apiKey is { Length: > 0 })
            _http.DefaultRequestHeaders.Authorization = new("Bearer", apiKey);
    }

    public Uri Url => _http.BaseAddress!;

    /// <summary>What is asked at the router, as messages name it.</summary>
    public string Service { get; set; } = Problem.Governance;

    /// <summary>The last answer came from a machine that cannot reach its mesh.</summary>
    public bool IsAlone { get; private set; }

    /// <summary>Whether a request that is refused for lack of a majority is sent again for a while. A busy machine loses its majority for moments.</summary>
    public bool WaitsForMajority { get; set; } = true;

    /// <summary>Whether a request that meets a rate limit is sent again for a while.</summary>
    public bool WaitsWhenBusy { get; set; }

    /// <summary>For a command that outlasts a restart, which ends the owner's token.</summary>
    public Func<string?>? RenewedKey { get; set; }

    /// <summary>False for a halt, which must reach a mesh of any protocol.</summary>
    public bool ChecksProtocol { get; init; } = true;

    /// <param name="more">How much longer than usual the answer may take.</param>
    public async Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken, TimeSpan more = default) =>
        Json((await SendAsync(HttpMethod.Get, path, null, more, cancellationToken))!);

    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellationToken) => Read(await GetAsync(path, cancellationToken), type);

    public async Task<string> GetTextAsync(string path, CancellationToken cancellationToken) => Encoding.UTF8.GetString(await GetBytesAsync(path, cancellationToken));

    public async Task<byte[]> GetBytesAsync(string path, CancellationToken cancellationToken) => (await SendAsync(HttpMethod.Get, path, null, default, cancellationToken))!;

    /// <returns>Null when there is no such thing.</returns>
    public Task<byte[]?> FindBytesAsync(string path, CancellationToken cancellationToken) => SendAsync(HttpMethod.Get, path, null, default, cancellationToken, isOptional: true);

    /// <summary>Without the machines, of which there may be thousands.</summary>
    public Task<MeshConfiguration> ConfigurationAsync(CancellationToken cancellationToken) =>
        GetAsync("governance/configuration?machines=false", GovernanceJson.Default.MeshConfiguration, cancellationToken);

    public Task<MeshConfiguration> ConfigurationWithMachinesAsync(CancellationToken cancellationToken) =>
        GetAsync("governance/configuration?machines=true", GovernanceJson.Default.MeshConfiguration, cancellationToken);

    public async Task<IReadOnlyList<ExpertAnswer>> ExpertsAsync(CancellationToken cancellationToken) =>
        (await GetAsync("mesh/experts", AnswerJson.Default.ExpertsAnswer, cancellationToken)).Experts;

    /// <summary>Posts a request, and returns the data of each server-sent event as it comes.</summary>
    public IAsyncEnumerable<byte[]> StreamAsync(string path, string json, CancellationToken cancellationToken) =>
        LinesAsync(path, json, cancellationToken).Select(line => EventLines.DataOf(line)).OfType<byte[]>();

    /// <summary>Posts a request, and returns each line of the answer as it comes.</summary>
    public IAsyncEnumerable<byte[]> LinesAsync(string path, string json, CancellationToken cancellationToken) =>
        PiecesAsync(path, json, (reader, token) => EventLines.ReadAsync(reader, token), cancellationToken);

    /// <summary>Gets an answer of any size, a piece at a time.</summary>
    public IAsyncEnumerable<byte[]> DownloadAsync(string path, CancellationToken cancellationToken) => PiecesAsync(path, null, async (reader, token) =>
    {
        var read = await reader.ReadAsync(token);
        var piece = read.Buffer.ToArray();
        reader.AdvanceTo(read.Buffer.End);
        return piece is [] && read.IsCompleted ? null : piece;
    }, cancellationToken);

    public IAsyncEnumerable<byte[]> DownloadLinesAsync(string path, CancellationToken cancellationToken) =>
        PiecesAsync(path, null, (reader, token) => EventLines.ReadAsync(reader, token, MostBytes), cancellationToken);

    /// <param name="json">Null for a GET.</param>
    /// <param name="read">Returns null at the end.</param>
    private async IAsyncEnumerable<byte[]> PiecesAsync(
        string path, string? json, Func<PipeReader, CancellationToken, Task<byte[]?>> read, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout.InfiniteTimeSpan, _terminal.Clock, cancellationToken);
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await WaitAsync(token => ExchangeAsync(request, HttpCompletionOption.ResponseHeadersRead, token));
        if (!response.IsSuccessStatusCode)
            throw Problem.Of(response.StatusCode, await WaitAsync(token => BodyAsync(response, token)), Url, Service);
        var reader = PipeReader.Create(await WaitAsync(response.Content.ReadAsStreamAsync));
        while (await WaitAsync(token => read(reader, token)) is { } piece)
            yield return piece;

        async Task<T> WaitAsync<T>(Func<CancellationToken, Task<T>> step)
        {
            deadline.Set(StreamTimeout);
            try
            {
                return await step(deadline.Token);
            }
            catch (Exception fault) when (fault is HttpRequestException or IOException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw deadline.HasPassed ? new ToolException(ExitCode.TimedOut, $"{Url} sent nothing for {Durations.Text(StreamTimeout)}.")
                    : new ToolException(ExitCode.Unreachable, $"The connection to {Url} failed: {fault.Message}");
            }
            finally
            {
                // A pager may hold the output for as long as it likes.
                deadline.Set(Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Hands a signed act in. An act is known by its hash, so that the same one can be handed in again.</summary>
    public async Task<JsonElement> PostNoteAsync(string path, string note, CancellationToken cancellationToken) => Json((await SendAsync(HttpMethod.Post, path, () => Note(note), default, cancellationToken))!);

    /// <param name="more">How much longer than usual the answer may take.</param>
    public async Task<JsonElement> PostAsync(string path, string json, CancellationToken cancellationToken, TimeSpan more = default) =>
        Json((await SendAsync(HttpMethod.Post, path, () => new StringContent(json, Encoding.UTF8, "application/json"), more, cancellationToken))!);

    public async Task<JsonElement> PostAsync(string path, Func<HttpContent> content, TimeSpan more, CancellationToken cancellationToken) =>
        Json((await SendAsync(HttpMethod.Post, path, content, more, cancellationToken))!);

    public async Task<JsonElement> PutAsync(string path, string json, CancellationToken cancellationToken) =>
        Json((await SendAsync(
            HttpMethod.Put, path, () => new StringContent(json, Encoding.UTF8, "application/json"), default, cancellationToken))!);

    /// <param name="more">How much longer than usual the answer may take.</param>
    public async Task<JsonElement> PutAsync(string path, byte[] bytes, CancellationToken cancellationToken, TimeSpan more = default) =>
        Json((await SendAsync(HttpMethod.Put, path, () =>
            new ByteArrayContent(bytes) { Headers = { ContentType = new("application/octet-stream") } }, more, cancellationToken))!);

    /// <param name="more">How much longer than usual the answer may take.</param>
    public async Task<JsonElement> DeleteAsync(string path, CancellationToken cancellationToken, TimeSpan more = default) =>
        Json((await SendAsync(HttpMethod.Delete, path, null, more, cancellationToken))!);

    /// <summary>A deletion that has no answer.</summary>
    public Task RemoveAsync(string path, CancellationToken cancellationToken) => SendAsync(HttpMethod.Delete, path, null, default, cancellationToken);

    public static HttpContent Note(string note) => new StringContent(note, Encoding.UTF8, MediaTypeHeaderValue.Parse("text/plain; charset=utf-8"));

    /// <exception cref="ToolException">It is not what this version understands.</exception>
    public T Read<T>(JsonElement json, JsonTypeInfo<T> type)
    {
        try
        {
            return json.Deserialize(type) ?? throw new JsonException("It is null.");
        }
        catch (Exception fault) when (fault is JsonException or NotSupportedException)
        {
            // Another server's JSON has unknown fields too, but lacks the known ones.
            var isMesh = json.ValueKind == JsonValueKind.Object && type.Properties.All(field => !field.IsRequired || json.TryGetProperty(field.Name, out _));
            throw isMesh && UnknownJson.In(json.GetRawText(), type) is { } unknown ? new NewerFormatException($"The mesh at {Url}", unknown) : Foreign(JsonFault.Of(fault));
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<byte[]?> SendAsync(HttpMethod method, string path, Func<HttpContent>? content, TimeSpan more, CancellationToken cancellationToken, bool isOptional = false)
    {
        var (clock, isFirst) = (_terminal.Clock, true);
        for (var began = clock.GetTimestamp(); ; isFirst = false)
        {
            try
            {
                return await SendOnceAsync(method, path, content, more, isOptional, cancellationToken);
            }
            catch (ToolException refusal) when (WaitsForMajority && Problem.IsPassing(refusal.Reason) && clock.GetElapsedTime(began) < MajorityTimeout)
            {
                if (isFirst)
                    _terminal.Say($"The mesh cannot decide at the moment ({refusal.Reason}). Retrying for up to {MajorityTimeout.TotalSeconds:0} s.");
            }
            catch (ToolException busy) when (WaitsWhenBusy && busy.Reason == "rate_limit_exceeded" && clock.GetElapsedTime(began) < BusyTimeout)
            {
                if (!Interlocked.Exchange(ref _hasToldBusy, true))
                    _terminal.Say($"Waiting, because the mesh says: {busy.Message}");
            }
            await Task.Delay(RetryInterval, clock, cancellationToken);
        }
    }

    private async Task<byte[]?> SendOnceAsync(HttpMethod method, string path, Func<HttpContent>? content, TimeSpan more, bool isOptional, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Patience + more, _terminal.Clock, cancellationToken);
        try
        {
            using var request = new HttpRequestMessage(method, path) { Content = content?.Invoke() };
            using var response = await ExchangeAsync(request, HttpCompletionOption.ResponseContentRead, deadline.Token);
            var body = await response.Content.ReadAsByteArrayAsync(deadline.Token);
            IsAlone = response.Headers.Contains(AlonePolicy.Header);
            if (isOptional && response.StatusCode == HttpStatusCode.NotFound)
                return null;
            return response.IsSuccessStatusCode ? body : throw Problem.Of(response.StatusCode, body, Url, Service);
        }
        catch (HttpRequestException fault)
        {
            throw new ToolException(ExitCode.Unreachable, $"Cannot connect to {Url}: {fault.Message.TrimEnd('.')}. Is no mesh running? {Problem.HowToStart}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.TimedOut,
                $"{Url} did not answer within {(Patience + more).TotalSeconds:0} s. The request may still take effect. It is safe to retry.");
        }
    }

    /// <exception cref="ToolException">The mesh speaks another protocol.</exception>
    private async Task<HttpResponseMessage> ExchangeAsync(HttpRequestMessage request, HttpCompletionOption completion, CancellationToken cancellationToken)
    {
        if (ChecksProtocol)
            request.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        request.Headers.Authorization = RenewedKey?.Invoke() is { } key ? new("Bearer", key) : null;
        var response = await _http.SendAsync(request, completion, cancellationToken);
        var number = MeshProtocol.Of(response);
        // A proxy's error names no protocol either, but only a router sends both ids.
        var isMesh = number > 0 || (response.Headers.Contains("x-request-id") && response.Headers.Contains("request-id"));
        if (!ChecksProtocol || !isMesh || MeshProtocol.Mismatch(number, MeshProtocol.Running, MeshProtocol.Command) is not { } mismatch)
            return response;
        response.Dispose();
        throw new ToolException(number > MeshProtocol.Number ? ExitCode.Newer : ExitCode.Refused, mismatch) { Reason = MeshProtocol.Code };
    }

    private static async Task<byte[]> BodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await response.Content.LoadIntoBufferAsync(MostBytes, cancellationToken);
        return await response.Content.ReadAsByteArrayAsync(cancellationToken);
    }

    /// <exception cref="ToolException">It is not JSON.</exception>
    public JsonElement Json(byte[] body)
    {
        try
        {
            return JsonElement.Parse(body);
        }
        catch (JsonException fault)
        {
            throw Foreign(JsonFault.Of(fault));
        }
    }

    public ToolException Foreign(string why) => new(ExitCode.Unreachable, $"The server at {Url} is not a mesh's {Service}: {why}");
}
