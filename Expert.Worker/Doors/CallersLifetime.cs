namespace Expert.Worker.Doors;

/// <summary>The caller handles Ctrl+C. The host's own lifetime would swallow the second one.</summary>
internal sealed class CallersLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
