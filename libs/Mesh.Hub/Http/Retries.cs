using Polly;

namespace Mesh.Hub.Http;

/// <summary>Tries again what failed for a reason that may pass, after pauses that grow.</summary>
/// <param name="pausing">Hears of each pause.</param>
internal sealed class Retries(TimeProvider time, Action<TimeSpan> pausing)
{
    private const int Most = 5;
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(5);

    /// <param name="reached">How far the work is: whoever comes further has all tries again.</param>
    /// <exception cref="HubException">It did not pass.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> work, Func<long> reached, CancellationToken cancellationToken)
    {
        var (tries, furthest) = (0, reached());
        var pipeline = new ResiliencePipelineBuilder { TimeProvider = time }.AddRetry(new()
        {
            ShouldHandle = attempt => new(attempt.Outcome.Exception is PassingException fault && MayRepeat(fault)),
            DelayGenerator = attempt => new(PauseAfter((PassingException)attempt.Outcome.Exception!)),
            MaxRetryAttempts = int.MaxValue,
        }).Build();
        try
        {
            return await pipeline.ExecuteAsync(_ => new ValueTask<T>(work()), cancellationToken);
        }
        catch (PassingException fault)
        {
            throw fault.Lasting;
        }

        bool MayRepeat(PassingException fault)
        {
            if (reached() is var now && now > furthest)
                (tries, furthest) = (0, now);
            return ++tries <= Most && !(fault.Pause > LongestPause);
        }

        TimeSpan PauseAfter(PassingException fault)
        {
            var pause = fault.Pause ?? TimeSpan.FromSeconds(1 << (tries - 1));
            pausing(pause);
            return pause;
        }
    }
}
