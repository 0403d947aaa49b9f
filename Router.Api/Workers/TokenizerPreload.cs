using Mesh.Pools;

namespace Router.Api.Workers;

/// <summary>A large vocabulary takes seconds to load. That happens while a worker reads the weights, and not after it, in the first request.</summary>
internal sealed class TokenizerPreload(ModelDirectory models) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(models.Pools.Select(pool => pool.Tokenizers.PreloadAsync(stoppingToken)));
}
