using Mesh.Pools.Experts;

namespace Router.Api.Workers;

/// <summary>A large vocabulary takes seconds to load. That happens while a worker reads the weights, and not after it, in the first request.</summary>
internal sealed class TokenizerPreload(IExpertDirectory experts, TokenizerSource tokenizers) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (await experts.ExpectedTokenizer.WaitAsync(stoppingToken) is { } file)
            await Task.Factory.StartNew(() => tokenizers.Preload(file), stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(stoppingToken);
    }
}
