using Mesh.Contracts.Experts;

namespace Mesh.Pools.Retries;

/// <summary>Repeats a call while its runner restarts or its replica moves. The replica may count as ready meanwhile.</summary>
public static class PatientCall
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>The token must bring the deadline.</summary>
    /// <param name="grace">How long calls may fail in a row.</param>
    /// <exception cref="ExpertUnreachableException">The last failure, once the grace is over.</exception>
    public static Task<T> AskAsync<T>(Func<Task<T>> ask, TimeSpan grace, TimeProvider time, CancellationToken cancellationToken)
    {
        long? failingSince = null;
        return Backoff.RetryAsync(ask, outcome =>
        {
            if (failingSince is null || outcome.Exception is ExpertUnreachableException { WasWorking: true })
                failingSince = time.GetTimestamp();
            return outcome.Exception is ExpertUnreachableException && time.GetElapsedTime(failingSince.Value) < grace;
        }, LongestPause, time, cancellationToken);
    }
}
