using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>Keeps <see cref="StoredExperts.Known"/> up to date.</summary>
public sealed class KnownModelsNote(ExpertDirectory experts, TimeProvider time) : BackgroundService
{
    /// <summary>Each turn looks at every row, and machines often come together.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), RetryPause = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var seen = experts.Now.Groups;
            try
            {
                await experts.RememberAsync(stoppingToken);
            }
            catch (SpecStoreException)
            {
                await Task.Delay(RetryPause, time, stoppingToken);
                continue;
            }
            // Only machines bring anything to remember, so a mesh without them needs no timer.
            for (var now = experts.Now; now.Groups == seen || (now.Wanted.Known.Count == 0 && now.All.All(row => !row.IsJoined)); now = experts.Now)
                await now.Replaced.WaitAsync(stoppingToken);
            await Task.Delay(Pause, time, stoppingToken);
        }
    }
}
