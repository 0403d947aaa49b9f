using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Timing;
using Mesh.Mcp.Results;
using Mesh.Mcp.Setup;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Mesh.Mcp.Connections;

/// <summary>One session with a server. It sends each request once. After a failure it is not used again.</summary>
internal sealed class Connection : IAsyncDisposable
{
    public const int MaxTools = 256, MaxPages = 32, MaxRequests = 8, MaxNameLength = 128, MaxSchemaLength = 32_000;
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60), ListLife = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FarewellTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time;
    private readonly ReadBudget _budget = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly SemaphoreSlim _turns = new(MaxRequests);
    private readonly Task<McpClient> _client;
    private ServerProcess? _process;
    private HttpClient? _http;
    private volatile ToolList? _list;
    private volatile bool _hasFailed;
    private int _listVersion;

    /// <param name="room">It starts when this has ended.</param>
    public Connection(ServerEntry entry, Task room, TimeProvider time)
    {
        (Entry, _time) = (entry, time);
        _client = Task.Run(() => StartAsync(room));
    }

    public ServerEntry Entry { get; }

    public bool IsBroken =>
        _hasFailed || _budget.IsSpent || (_client.IsCompleted && (!_client.IsCompletedSuccessfully || _client.Result.Completion.IsCompleted));

    public async Task<IReadOnlyList<Tool>> ListAsync(CancellationToken cancellationToken)
    {
        var client = await _client.WaitAsync(cancellationToken);
        var version = Volatile.Read(ref _listVersion);
        if (_list is { } list && list.Version == version && _time.GetElapsedTime(list.ReadAt) < ListLife)
            return list.Tools;
        using var deadline = new Deadline(Timeout, _time, cancellationToken, _closed.Token);
        var (tools, cursor) = (new List<Tool>(), (JsonNode?)null);
        for (var pages = 0; client.ServerCapabilities.Tools is not null && (pages == 0 || cursor is not null) && pages < MaxPages; pages++)
        {
            var page = await SendAsync(client, RequestMethods.ToolsList, cursor is null ? [] : new() { ["cursor"] = cursor.DeepClone() }, deadline);
            var usable = (page["tools"] as JsonArray ?? []).Select(tool => Register(client, tool)).OfType<Tool>();
            tools = [.. tools.Concat(usable).DistinctBy(tool => tool.Name).Take(MaxTools)];
            cursor = tools.Count < MaxTools && $"{page["nextCursor"]}" != "" ? page["nextCursor"] : null;
        }
        _list = new(tools, version, _time.GetTimestamp());
        return tools;
    }

    public async Task<JsonObject> CallAsync(string tool, JsonObject arguments, CancellationToken cancellationToken)
    {
        // The SDK takes a tool's HTTP headers from its schema.
        if (_list is null)
            await ListAsync(cancellationToken);
        using var deadline = new Deadline(Timeout, _time, cancellationToken, _closed.Token);
        return await SendAsync(await _client, RequestMethods.ToolsCall, new() { ["name"] = tool, ["arguments"] = arguments.DeepClone() }, deadline);
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await ((Task)_client).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process?.Dispose();
        if (_client.IsCompletedSuccessfully)
            await _client.Result.DisposeAsync().AsTask().WaitAsync(FarewellTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _http?.Dispose();
    }

    private async Task<McpClient> StartAsync(Task room)
    {
        using var deadline = new Deadline(Timeout, _time, _closed.Token);
        try
        {
            await room.WaitAsync(deadline.Token);
            try
            {
                return await ConnectAsync(new HandshakeTransport(Open()), deadline.Token);
            }
            catch (Exception fault) when (fault is McpProtocolException or HttpRequestException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.NotFound })
            {
                // From revision 2026-07-28 on, a server need not know the handshake.
                _process?.Dispose();
                _process = null;
                return await ConnectAsync(Open(), deadline.Token);
            }
        }
        catch (Exception fault)
        {
            throw new IOException(ReasonOf(fault, deadline) + (_process is null ? "" : await _process.LastWordsAsync(_time, deadline.Token)));
        }
    }

    /// <summary>It offers no sampling, elicitation or roots.</summary>
    private Task<McpClient> ConnectAsync(IClientTransport transport, CancellationToken cancellationToken) => McpClient.CreateAsync(transport, new()
    {
        ClientInfo = new() { Name = "mesh", Version = typeof(Connection).Assembly.GetName().Version!.ToString(3) },
        InitializationTimeout = 2 * Timeout,
        TimeProvider = _time,
        Handlers = new() { NotificationHandlers = [new(NotificationMethods.ToolListChangedNotification, OnListChanged)] },
    }, cancellationToken: cancellationToken).WaitAsync(cancellationToken);

    private IClientTransport Open()
    {
        if (Entry.Url is null)
            return (_process = new(Entry, _budget)).Transport;
        _http ??= OriginHandler.ClientOf(new(Entry.Url), _budget);
        return new HttpClientTransport(new() { Endpoint = new(Entry.Url), AdditionalHeaders = Entry.Headers }, _http);
    }

    private async Task<JsonObject> SendAsync(McpClient client, string method, JsonObject parameters, Deadline deadline)
    {
        var (id, hasTurn) = (new RequestId(Guid.NewGuid().ToString("N")), false);
        try
        {
            await _turns.WaitAsync(deadline.Token);
            hasTurn = true;
            _budget.Renew(MaxRequests - _turns.CurrentCount);
            var response = await client.SendRequestAsync(new() { Id = id, Method = method, Params = parameters }, deadline.Token).WaitAsync(deadline.Token);
            return response.Result as JsonObject ?? [];
        }
        catch (Exception fault) when (fault is not McpProtocolException)
        {
            _hasFailed |= hasTurn && !deadline.Caller.IsCancellationRequested;
            if (hasTurn && deadline.Token.IsCancellationRequested)
                await CancelAsync(client, id);
            deadline.Caller.ThrowIfCancellationRequested();
            throw fault as StaleSessionException ?? (Exception)new IOException(ReasonOf(fault, deadline));
        }
        finally
        {
            if (hasTurn)
                _turns.Release();
        }
    }

    /// <summary>The SDK tells the server only if the request has been sent whole, which over HTTP includes its response.</summary>
    private async Task CancelAsync(McpClient client, RequestId id)
    {
        using var deadline = new Deadline(FarewellTimeout, _time, _closed.Token);
        var notice = new CancelledNotificationParams { RequestId = id };
        await client.SendNotificationAsync(NotificationMethods.CancelledNotification, notice, cancellationToken: deadline.Token)
            .WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private string ReasonOf(Exception fault, Deadline deadline) =>
        _closed.IsCancellationRequested ? "It was stopped."
        : _budget.IsSpent ? ReadBudget.TooMuch
        : deadline.HasPassed ? $"It did not answer within {Timeout.TotalSeconds} seconds."
        : fault is HttpRequestException { StatusCode: { } status }
            ? $"It answered with HTTP {(int)status}.{((int)status is 401 or 403 ? " Check its headers." : "")}"
        : fault is IOException or OperationCanceledException && _process is not null ? "Its program has ended."
        : fault.Message;

    private ValueTask OnListChanged(JsonRpcNotification notification, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _listVersion);
        return default;
    }

    /// <returns>Null if it is malformed or too large. The other tools still work then.</returns>
    private static Tool? Register(McpClient client, JsonNode? listed)
    {
        try
        {
            var tool = listed.Deserialize<Tool>(McpJsonUtilities.DefaultOptions);
            if (tool is not { Name.Length: > 0 and <= MaxNameLength } || tool.InputSchema.GetRawText().Length > MaxSchemaLength)
                return null;
            tool = new() { Name = tool.Name, Description = ResultText.Cut(tool.Description ?? "", 4000), InputSchema = tool.InputSchema };
            client.AddKnownTools([tool]);
            return tool;
        }
        catch (Exception fault) when (fault is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private sealed record ToolList(IReadOnlyList<Tool> Tools, int Version, long ReadAt);
}
