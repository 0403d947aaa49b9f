using Mesh.Contracts.Experts;

namespace Mesh.Pools.Retries;

/// <summary>
/// A question to an actor that may be asked again. An expert stays ready on its old stream while its actor moves, but its calls go to the new worker at once.
/// There they fail until the sidecars agree and the worker has its lease, and are answered with nothing until the model is loaded.
/// </summary>
public static class PatientCall
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20), LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>Asks until there is an answer; the token must bring the deadline.</summary>
    /// <param name="ask">Null: not yet.</param>
    /// <param name="grace">How long calls may fail in a row.</param>
    /// <exception cref="ExpertUnreachableException">The last failure, once the grace is over.</exception>
    public static async Task<T> AskAsync<T>(Func<Task<T?>> ask, TimeSpan grace, TimeProvider time, CancellationToken cancellationToken) where T : class
    {
        while (true)
        {
            long? failingSince = null;
            var answer = await Backoff.RetryAsync(
                ask, outcome => outcome.Exception is ExpertUnreachableException && time.GetElapsedTime(failingSince ??= time.GetTimestamp()) < grace,
                LongestPause, time, cancellationToken);
            if (answer is not null)
                return answer;
            await Task.Delay(Pause, time, cancellationToken);
        }
    }
}
