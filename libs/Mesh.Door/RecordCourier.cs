using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Mesh.Contracts;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Brings the home the records of answers that were given alone. It has no timer: news and requests start it. Safe for concurrent use.</summary>
internal sealed class RecordCourier
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>A list of requests waits so long for the records, and is then sent without them.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);

    /// <summary>After a refusal.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly IAloneRecords _records;
    private readonly DoorForwarder _gateways;
    private readonly HomeWatch _home;
    private readonly CancellationToken _closed;
    private Task _trip = Task.CompletedTask;
    private long? _refusedAt;
    private bool _isDue;

    public RecordCourier(IAloneRecords records, DoorForwarder gateways, HomeWatch home, CancellationToken closed)
    {
        (_records, _gateways, _home, _closed) = (records, gateways, home, closed);
        records.Added += () => Start();
        home.Returned += () =>
        {
            lock (_gate)
                _refusedAt = null;
            Start();
        };
    }

    /// <summary>Before a request goes to the home. This also sends what an earlier start has left.</summary>
    public async Task BeforeAsync(HttpRequest request)
    {
        var trip = Start();
        if (request.Path.StartsWithSegments("/mesh/requests") || request.Path.StartsWithSegments("/mesh/why"))
            await trip.WaitAsync(ListTimeout, _home.Time, request.HttpContext.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task Start()
    {
        lock (_gate)
        {
            if (_isDue || !_records.MayHaveAny || _home.IsLost || (_refusedAt is { } at && _home.Time.GetElapsedTime(at) < Pause))
                return _trip;
            _isDue = true;
            // A trip that is under way may have missed the newest record, so this one follows it.
            var before = _trip;
            using (ExecutionContext.SuppressFlow())
                return _trip = Task.Run(() => TravelAsync(before), CancellationToken.None);
        }
    }

    private async Task TravelAsync(Task before)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            _isDue = false;
        try
        {
            using var deadline = new Deadline(Timeout, _home.Time, _closed);
            await _records.HandOverAsync(SendAsync, deadline.Token);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException or ObjectDisposedException or ApiException)
        {
            // The records stay for the next trip.
            if (fault is HttpRequestException { StatusCode: < HttpStatusCode.InternalServerError and not HttpStatusCode.TooManyRequests })
                lock (_gate)
                    _refusedAt = _home.Time.GetTimestamp();
        }
    }

    private async Task SendAsync(AloneRecords batch, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://mesh.invalid{DoorProof.Prefix}{AloneRecords.Path}");
        request.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(batch, RecordJson.Default.AloneRecords));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var response = await _gateways.Client.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
