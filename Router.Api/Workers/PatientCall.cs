using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

/// <summary>
/// A question to an actor that may be asked again. An expert stays ready on its old stream while its actor moves, but its calls go to the new worker at once.
/// There they fail until the sidecars agree and the worker has its lease, and are answered with nothing until the model is loaded.
/// </summary>
internal static class PatientCall
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20), LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>Asks until there is an answer; the token must bring the deadline.</summary>
    /// <param name="ask">Null: not yet.</param>
    /// <param name="grace">How long calls may fail in a row.</param>
    /// <exception cref="ExpertUnreachableException">The last failure, once the grace is over.</exception>
    public static async Task<T> AskAsync<T>(Func<Task<T?>> ask, TimeSpan grace, TimeProvider time, CancellationToken cancellationToken) where T : class
    {
        var backoff = new Backoff(LongestPause, time);
        long? failingSince = null;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await ask() is { } answer)
                    return answer;
                failingSince = null;
                backoff.Reset();
                await Task.Delay(Pause, time, cancellationToken);
            }
            catch (ExpertUnreachableException) when (time.GetElapsedTime(failingSince ??= time.GetTimestamp()) < grace)
            {
                await backoff.WaitAsync(cancellationToken);
            }
        }
    }
}
