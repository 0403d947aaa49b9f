using System.Text;
using System.Threading.RateLimiting;
using Mesh.Governance.Acts;

namespace Mesh.Gateway;

/// <summary>
/// Hands signed acts on to governance, a few at a time: anybody can reach a gateway's port, and governance has to stay free for votes and halts.
/// Callers without a certificate share one queue. Machines share another, so a crowd cannot keep them from renewing their certificates.
/// </summary>
internal sealed class ActForwarder(GovernanceCalls governance) : IDisposable
{
    public const int MostAtOnce = 4, MostWaiting = 32;

    /// <summary>Of the machines' queue, so that no single one can fill it.</summary>
    private const int MostOfOneMachine = 2;

    private readonly ConcurrencyLimiter _strangers = NewQueue(), _machines = NewQueue();
    private readonly PartitionedRateLimiter<string> _shares = PartitionedRateLimiter.Create<string, string>(
        machine => RateLimitPartition.GetConcurrencyLimiter(machine, _ => new() { PermitLimit = MostOfOneMachine }));

    /// <param name="machine">The name in the caller's certificate; null if it has none.</param>
    /// <param name="path">Below <c>/governance</c>.</param>
    /// <returns>Governance's answer; or 413 for an act that is too long, 429 for a full queue, 503 if governance is away.</returns>
    public async Task<IResult> SendAsync(string? machine, string path, Stream act, CancellationToken cancellationToken)
    {
        // It is read first, so that a slow sender holds no place.
        var note = new byte[SignedAct.MostBytes + 1];
        var length = await act.ReadAtLeastAsync(note, note.Length, throwOnEndOfStream: false, cancellationToken);
        if (length > SignedAct.MostBytes)
            return Results.Problem($"A signed act has at most {SignedAct.MostBytes} bytes.", statusCode: StatusCodes.Status413PayloadTooLarge);
        using var share = machine is null ? null : _shares.AttemptAcquire(machine);
        // The wait is bounded: each call ahead in the queue has a deadline.
        using var place = share is { IsAcquired: false } ? null : await (machine is null ? _strangers : _machines).AcquireAsync(cancellationToken: cancellationToken);
        if (place is not { IsAcquired: true })
            return Results.Problem($"This gateway has too many requests: at most {MostAtOnce} run and {MostWaiting} wait.", statusCode: StatusCodes.Status429TooManyRequests);
        try
        {
            var (status, body) = await governance.PostAsync(path, Encoding.UTF8.GetString(note, 0, length), cancellationToken);
            return Results.Text(body, "application/json", statusCode: (int)status);
        }
        catch (Exception fault) when (fault is HttpRequestException or TimeoutException)
        {
            return Results.Problem($"Governance does not answer this gateway. {fault.Message}", statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }

    public void Dispose()
    {
        _strangers.Dispose();
        _machines.Dispose();
        _shares.Dispose();
    }

    private static ConcurrencyLimiter NewQueue() => new(new() { PermitLimit = MostAtOnce, QueueLimit = MostWaiting });
}
