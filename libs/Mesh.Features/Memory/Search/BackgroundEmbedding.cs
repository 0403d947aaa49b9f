using Mesh.Governance.Http;
using Mesh.Memory;

namespace Mesh.Features.Memory.Search;

/// <summary>Embeds new memories, and all of them after a start or a change of the model. It rests twice as long as it works, so answers keep most of the processor.</summary>
public sealed class BackgroundEmbedding(MemoryIndex index, NodeSleep sleep, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            for (var began = time.GetTimestamp(); await index.EmbedSomeAsync(stoppingToken); began = time.GetTimestamp())
                await Task.Delay(2 * time.GetElapsedTime(began), time, stoppingToken);
            await sleep.Awake.WaitAsync(stoppingToken);
            await Task.Delay(PollInterval, time, stoppingToken);
        }
    }
}
