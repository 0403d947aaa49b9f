using System.Text.Json;
using Mesh.Contracts.Timing;
using Mesh.Pools.Experts;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Reading;

/// <summary>
/// Holds a request for a model that this router does not know until it has read the stored experts: a router listens before its sidecar does.
/// Safe for concurrent use.
/// </summary>
/// <param name="isShared">Another router may just have pulled the model, so the store is read again.</param>
internal sealed class LateModels(ExpertDirectory experts, TimeProvider time, bool isShared) : IBodyObserver, IDisposable
{
    internal static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200), MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>A store that has not answered so long after the start is down, and holds up no request.</summary>
    internal static readonly TimeSpan StartWait = TimeSpan.FromSeconds(15);

    private const int MaxName = 1024;

    private readonly SemaphoreSlim _turns = new(1);
    private readonly long _started = time.GetTimestamp();
    private long _begun, _ended;
    private long? _begunAt;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        isShared || !experts.StoreRead.IsCompleted ? WatchAsync(context, next) : next(context);

    public Task OnReadAsync(JsonElement body, CancellationToken cancellationToken) =>
        body.EnumerateObject().Any(NamesUnknownModel) ? CatchUpAsync(cancellationToken) : Task.CompletedTask;

    public void Dispose() => _turns.Dispose();

    private async Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        context.Features.Set<IBodyObserver>(this);
        if (context.Request.Path == "/v1/models" || context.Request.Path == "/api/tags")
            await AwaitFirstReadAsync(context.RequestAborted);
        if (NamesInUrl(context.Request).Any(IsUnknown))
            await CatchUpAsync(context.RequestAborted);
        await next(context);
    }

    private Task CatchUpAsync(CancellationToken cancellationToken) =>
        isShared && experts.StoreRead.IsCompleted ? ReadAgainAsync(cancellationToken) : AwaitFirstReadAsync(cancellationToken);

    private async Task AwaitFirstReadAsync(CancellationToken cancellationToken)
    {
        if (StartWait - time.GetElapsedTime(_started) is { Ticks: > 0 } left)
            await experts.StoreRead.WaitAsync(left, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits for a read that begins after this call. Callers that come together share one. If it fails, the list stays as it is.</summary>
    private async Task ReadAgainAsync(CancellationToken cancellationToken)
    {
        var before = Volatile.Read(ref _begun);
        using var deadline = new Deadline(MaxWait, time, cancellationToken);
        try
        {
            await _turns.WaitAsync(deadline.Token);
            try
            {
                if (_ended <= before)
                    await ReadAsync(deadline.Token);
            }
            finally
            {
                _turns.Release();
            }
        }
        catch (Exception fault) when (fault is SpecStoreException || deadline.HasPassed)
        {
            // The request gets the answer that it would have got without the read.
        }
    }

    private static IEnumerable<string?> NamesInUrl(HttpRequest request) =>
        request.Path.StartsWithSegments("/v1/models", out var rest) ? [rest.Value?.Trim('/')]
        : request.Path.StartsWithSegments("/mesh/experts") ? request.Query["only"].ToString().Split(',').Append(request.RouteValues["id"] as string)
        : request.Query["model"];

    /// <summary>Ollama's routes ignore the case of a field, and its older clients send <c>name</c>.</summary>
    private bool NamesUnknownModel(JsonProperty field)
    {
        try
        {
            return field.Value.ValueKind == JsonValueKind.String && field.Name.ToUpperInvariant() is "MODEL" or "NAME"
                && IsUnknown(field.Value.GetString());
        }
        catch (InvalidOperationException)
        {
            // It is no valid text, which the route's own reader tells the client.
            return false;
        }
    }

    /// <summary>The server leaves an escaped slash as it came.</summary>
    private bool IsUnknown(string? name) => name is { Length: > 0 and <= MaxName }
        && experts.NamedOrServer(name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase)) is null;

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (_begunAt is { } last && MinInterval - time.GetElapsedTime(last) is { Ticks: > 0 } pause)
            await Task.Delay(pause, time, cancellationToken);
        (var number, _begunAt) = (Interlocked.Increment(ref _begun), time.GetTimestamp());
        await experts.FollowStoreAsync(cancellationToken);
        // The regular read may have found the change first, and still be applying it.
        await experts.Settled.WaitAsync(cancellationToken);
        _ended = number;
    }
}
