using System.Runtime.CompilerServices;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Timing;

namespace Mesh.Servers.Wire;

/// <summary>A reply whose headers have come.</summary>
internal sealed record OpenAnswer(HttpResponseMessage Response, AnswerParser Parser);

/// <summary>Reads a streamed answer within the limits of time. The time that the caller takes for a piece does not count.</summary>
internal static class AnswerStream
{
    /// <summary>An answer may fall behind the slowest pace by so many of the longest pauses.</summary>
    private const int MaxLongPauses = 5;
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    public static async IAsyncEnumerable<ServerEvent> ReadAsync(
        Func<CancellationToken, Task<OpenAnswer>> open, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ServerLimits.FirstPieceTimeout, time, cancellationToken);
        var (response, parser) = await deadline.RunAsync(open);
        var isReleased = false;
        try
        {
            var lines = new LineReader(await deadline.RunAsync(response.Content.ReadAsStreamAsync));
            var maxPause = parser.HoldsCalls ? ServerLimits.HeldCallTimeout : ServerLimits.PieceTimeout;
            var (lag, since) = (TimeSpan.Zero, 0L);
            while (!parser.HasEnded)
            {
                var before = parser.Pieces;
                try
                {
                    while (parser.Pieces == before)
                        if (lines.TryTake(out var line))
                            parser.Take(line);
                        else if (lines.IsAtEnd)
                            parser.Finish();
                        else
                            lines.Advance(await lines.ReadAsync(deadline.Token));
                }
                catch (Exception fault) when (Faults.IsOfWire(fault))
                {
                    throw deadline.Explain(fault);
                }
                deadline.Set(Timeout.InfiniteTimeSpan);
                lag = before == 0 ? lag : new(Math.Max(0, (lag + time.GetElapsedTime(since) - ServerLimits.MaxMeanPause).Ticks));
                isReleased = parser.HasEnded;
                if (isReleased)
                    _ = ReleaseAsync(response, lines, time);
                else if (lag > MaxLongPauses * maxPause)
                    throw new ServerException("It answers too slowly.");
                // No read is under way that a cancellation could end.
                using (cancellationToken.UnsafeRegister(static owned => ((IDisposable?)owned)?.Dispose(), isReleased ? null : response))
                    while (parser.Events.TryDequeue(out var piece))
                        yield return piece;
                if (!parser.HasEnded)
                    cancellationToken.ThrowIfCancellationRequested();
                since = time.GetTimestamp();
                deadline.Set(maxPause);
            }
        }
        finally
        {
            if (!isReleased)
                response.Dispose();
        }
    }

    /// <summary>A connection goes back to the pool only when the end of the body has been read. The caller need not wait for that.</summary>
    private static async Task ReleaseAsync(HttpResponseMessage response, LineReader lines, TimeProvider time)
    {
        using var owned = response;
        using var timeout = new CancellationTokenSource(CloseTimeout, time);
        try
        {
            await lines.ReadAsync(timeout.Token);
        }
        catch (Exception fault) when (Faults.IsOfWire(fault))
        {
            // The answer is complete.
        }
    }
}
