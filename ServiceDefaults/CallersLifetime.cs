using Microsoft.Extensions.Hosting;

namespace ServiceDefaults;

/// <summary>The caller handles Ctrl+C. The host's own lifetime would swallow the second one.</summary>
public sealed class CallersLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
