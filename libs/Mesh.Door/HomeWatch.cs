using System.Collections.Concurrent;
using System.Net;
using Mesh.Contracts;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Probes the home's router through its gateways. By itself it does so only while the home is lost. Safe for concurrent use.</summary>
internal sealed class HomeWatch(FailoverHandler gateways, TimeProvider time, IDoorMachine? local) : IDisposable
{
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(400), ReturnInterval = TimeSpan.FromSeconds(1);

    /// <summary>A slow probe still counts, but another starts beside it, since its connection may be dead.</summary>
    private static readonly TimeSpan SlowProbe = TimeSpan.FromSeconds(3), ProbeTimeout = TimeSpan.FromSeconds(8);

    private readonly HttpClient _client = new(gateways.InnerHandler!, disposeHandler: false)
    {
        MaxResponseContentBufferSize = 64 << 10,
        DefaultRequestHeaders = { { MeshProtocol.Header, MeshProtocol.Text } },
    };
    private readonly ConcurrentDictionary<string, Line> _lines = [];
    private readonly Lock _changing = new();
    private volatile ITimer? _returning;
    private volatile bool _isDisposed;
    private long _signs;

    /// <summary>The home was lost, and answers again.</summary>
    public event Action? Returned;

    public TimeProvider Time => time;

    /// <summary>Never on a machine without a router: it has nothing better to do than to try the home.</summary>
    public bool IsLost => _returning is not null;

    /// <summary>Rises with each sign of life.</summary>
    public long Signs => Volatile.Read(ref _signs);

    /// <summary>The value of <see cref="Signs"/> at the last sign that came through this gateway.</summary>
    public long SignsOf(Uri gateway) => Volatile.Read(ref LineOf(gateway).Signs);

    public void OnSign(Uri gateway) => Volatile.Write(ref LineOf(gateway).Signs, Interlocked.Increment(ref _signs));

    /// <summary>All requests share the probes, so this may start none.</summary>
    /// <param name="only">Null: through every gateway.</param>
    public void Probe(Uri? only = null)
    {
        foreach (var gateway in gateways.Servers.Where(one => only is null || one.Authority == only.Authority))
        {
            var line = LineOf(gateway);
            lock (line)
                if (line.Probe is null || time.GetElapsedTime(line.ProbedAt) >= (line.Probe.IsCompleted ? MinProbeInterval : SlowProbe))
                    (line.ProbedAt, line.Probe) = (time.GetTimestamp(), AskAsync(gateway));
        }
    }

    /// <summary>Probes anew, since an earlier sign says nothing of a connection that has just broken.</summary>
    /// <returns>The status of the first sign of life; null without any.</returns>
    public async Task<HttpStatusCode?> AskAllAsync()
    {
        await foreach (var probe in Task.WhenEach(gateways.Servers.Select(AskAsync)))
            if (await probe is { } status)
                return status;
        return null;
    }

    public void SetLost(bool isLost)
    {
        lock (_changing)
        {
            if (local is null || _isDisposed || isLost == IsLost)
                return;
            _returning?.Dispose();
            using (ExecutionContext.SuppressFlow())
                _returning = isLost ? time.CreateTimer(_ => Probe(), null, ReturnInterval, ReturnInterval) : null;
            local.OnAlone(isLost);
        }
        if (!isLost)
            Returned?.Invoke();
    }

    public void Dispose()
    {
        lock (_changing)
            _isDisposed = true;
        _returning?.Dispose();
        _client.Dispose();
    }

    private Line LineOf(Uri gateway) => _lines.GetOrAdd(gateway.Authority, _ => new());

    /// <summary>A refusal is a sign of life too.</summary>
    private async Task<HttpStatusCode?> AskAsync(Uri gateway)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        try
        {
            using var response = await _client.GetAsync(new Uri(gateway, DoorProof.ProbePath), timeout.Token);
            if (RouterErrors.AbsenceOf(response) is not null)
                return null;
            OnSign(gateway);
            gateways.Prefer(gateway);
            SetLost(false);
            return response.StatusCode;
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            return null;
        }
    }

    private sealed class Line
    {
        public long Signs, ProbedAt;
        public Task? Probe;
    }
}
