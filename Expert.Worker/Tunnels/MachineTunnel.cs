using System.Net;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;

namespace Expert.Worker.Tunnels;

/// <summary>
/// The connection that a machine has dialled, used the other way round: here is the client and there the server. HTTP/2 over it carries the streams of its experts and what governance says.
/// </summary>
internal sealed class MachineTunnel : IDisposable
{
    /// <summary>Between questions how its experts are. They also show that it lives. While one loads it is asked more often: people wait for it.</summary>
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(1), WhileLoading = TimeSpan.FromMilliseconds(100);

    /// <summary>Longest that a machine may be silent: a cable that was pulled tells nothing.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private const int MostAnswerBytes = 1 << 20;
    private readonly CancellationTokenSource _end = new();
    private readonly TimeProvider _time;
    private readonly Func<IReadOnlyList<string>> _gateways;
    private TaskCompletionSource _told = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IReadOnlyList<ExpertStatus> _experts = [];

    /// <summary>One question at a time, so that an older answer never replaces a newer one.</summary>
    private readonly SemaphoreSlim _asking = new(1);

    /// <param name="gateways">What the machine shall dial; it is told with every beat.</param>
    public MachineTunnel(Machine machine, Stream stream, Func<IReadOnlyList<string>> gateways, TimeProvider time)
    {
        (Machine, _gateways, _time, Ended) = (machine, gateways, time, _end.Token);
        Stream? only = stream;
        Client = new(new SocketsHttpHandler
        {
            // One connection is all there is; when it has ended the machine dials again.
            ConnectCallback = (_, _) => Interlocked.Exchange(ref only, null) is { } first ? ValueTask.FromResult(first) : throw new IOException($"The connection of the machine '{machine.Name}' has ended."),
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            InitialHttp2StreamWindowSize = 1 << 20,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
        });
    }

    public Machine Machine { get; }

    public HttpMessageInvoker Client { get; }

    public CancellationToken Ended { get; }

    /// <summary>As it says; none until it has said so.</summary>
    public IReadOnlyList<ExpertStatus> Experts => _experts;

    /// <summary>A request to the machine.</summary>
    public static HttpRequestMessage Request(HttpMethod method, string path) =>
        new(method, $"http://machine{path}") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    /// <summary>One question and its whole answer. The machine is somebody else's, so both the wait and the size are bounded.</summary>
    /// <param name="body">Null: it is a GET.</param>
    /// <exception cref="HttpRequestException">It refuses, or answers more than 1 MiB.</exception>
    /// <exception cref="OperationCanceledException">It does not answer in time, or the tunnel has ended.</exception>
    public async Task<byte[]> AskAsync(string path, byte[]? body, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(patience, _time);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, Ended, cancellationToken);
        any.Token.ThrowIfCancellationRequested();
        using var request = Request(body is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = body is null ? null : new ByteArrayContent(body);
        using var response = await Client.SendAsync(request, any.Token);
        response.EnsureSuccessStatusCode();
        await response.Content.LoadIntoBufferAsync(MostAnswerBytes, any.Token);
        return await response.Content.ReadAsByteArrayAsync(any.Token);
    }

    /// <summary>When it completes, <see cref="Experts"/> shows what came of the order. A machine that does not take it is cut off, and dials again.</summary>
    public async Task OrderAsync(ExpertId expert, MachineOrder order)
    {
        try
        {
            await AskAsync($"/experts/{expert}/orders/{order}", [], Patience, CancellationToken.None);
            await RefreshAsync();
        }
        catch (Exception)
        {
            Close();
        }
    }

    /// <summary>Completes when its experts have said something new.</summary>
    public Task WaitForNewsAsync(IReadOnlyList<ExpertStatus> seen, CancellationToken cancellationToken)
    {
        var told = Volatile.Read(ref _told);
        return _experts == seen ? told.Task.WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Asks how it is until it does not answer, or the tunnel is closed.</summary>
    /// <returns>Why it has ended.</returns>
    public async Task<string> RunAsync()
    {
        try
        {
            while (true)
            {
                await RefreshAsync();
                var told = _experts;
                var pause = told.Any(e => e.State is ExpertState.Loading or ExpertState.Draining) ? WhileLoading : Beat;
                // An order ends the pause, since it may have begun a load.
                await WaitForNewsAsync(told, CancellationToken.None).WaitAsync(pause, _time, Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception fault)
        {
            return Ended.IsCancellationRequested ? "It was closed here." : fault is OperationCanceledException ? $"It has not answered for {Patience.TotalSeconds} s." : fault.Message;
        }
        finally
        {
            Close();
        }
    }

    /// <summary>Also after its end, for whoever still has it; so the source is left to the garbage collector.</summary>
    public void Close() => _end.Cancel();

    public void Dispose()
    {
        Close();
        Client.Dispose();
    }

    private async Task RefreshAsync()
    {
        await _asking.WaitAsync(Ended);
        try
        {
            _experts = await AskHowItIsAsync();
        }
        finally
        {
            _asking.Release();
        }
        Interlocked.Exchange(ref _told, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    private async Task<IReadOnlyList<ExpertStatus>> AskHowItIsAsync()
    {
        var gateways = QueryString.Create(_gateways().Select(address => KeyValuePair.Create("gateway", (string?)address)));
        var answer = await AskAsync($"/experts{gateways}", null, Patience, CancellationToken.None);
        var told = JsonSerializer.Deserialize<ExpertStatus[]>(answer, JsonSerializerOptions.Web) ?? throw new JsonException("It did not list its experts.");
        return [.. told.Where(e => Machine.Experts.Contains(e.Id)).Select(e => MachineStatus.Clean(e, Machine.Name))];
    }
}

/// <summary>What a gateway passes on to a machine. The names are the wire format.</summary>
internal enum MachineOrder
{
    Inspect,
    Load,
    Unload,
}
