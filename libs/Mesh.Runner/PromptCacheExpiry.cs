using Mesh.Inference.PromptCache;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Hosting;

namespace Mesh.Runner;

/// <summary>Deletes expired conversations, from the start on, and also while no model is loaded.</summary>
public sealed class PromptCacheExpiry(IExpertLoader loader, TimeProvider time) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(10), time);
        do
            try
            {
                if (loader is LlamaExpertLoader { Options.PromptCacheFolder: { Length: > 0 } folder })
                    new PromptCacheFolder(folder, time).Sweep();
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                // A model that saves there warns of it.
            }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
