using Polly;

namespace Mesh.Pools.Retries;

/// <summary>No pause at first, then pauses that double from an eightieth of the longest one, each shortened at random by up to a quarter.</summary>
public static class Backoff
{
    /// <param name="earlier">Failures in a row before this one.</param>
    public static TimeSpan Pause(int earlier, TimeSpan longest, Random? random = null) =>
        earlier == 0 ? TimeSpan.Zero : longest * Math.Min(1, Math.Pow(2, earlier - 1) / 80) * (1 - (random ?? Random.Shared).NextDouble() / 4);

    /// <summary>Calls again for as long as <paramref name="again"/> says so of the outcome.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> call, Func<Outcome<T>, bool> again, TimeSpan longest, TimeProvider time, CancellationToken cancellationToken)
    {
        // Polly would otherwise go on in the thread pool, which a seeded simulation cannot order.
        var context = ResilienceContextPool.Shared.Get(continueOnCapturedContext: true, cancellationToken);
        try
        {
            return await new ResiliencePipelineBuilder<T> { TimeProvider = time }.AddRetry(new()
            {
                ShouldHandle = attempt => new(again(attempt.Outcome)),
                DelayGenerator = attempt => new(Pause(attempt.AttemptNumber, longest)),
                MaxRetryAttempts = int.MaxValue,
            }).Build().ExecuteAsync(_ => new ValueTask<T>(call()), context);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }
    }

    /// <summary>Calls until it returns true. An exception ends it.</summary>
    public static Task UntilAsync(Func<Task<bool>> isDone, TimeSpan longest, TimeProvider time, CancellationToken cancellationToken) =>
        RetryAsync(isDone, outcome => outcome is { Exception: null, Result: false }, longest, time, cancellationToken);
}
