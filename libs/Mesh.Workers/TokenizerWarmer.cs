using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Workers;

/// <summary>Loads the tokenizer of <c>mesh</c> while a worker reads the weights, and not in the first request: a large vocabulary takes a second.</summary>
public sealed class TokenizerWarmer(ExpertDirectory experts, IPoolSource pools) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        (ExpertFamily?, ExpertId, string?) tried = default;
        for (var now = experts.Now; ; now = experts.Now)
        {
            if (now.Families.All[0] is { Leader: { HasProvenVocabulary: true } leader } family && (family, leader.Id, leader.Model!.PromptFormat) is var next && next != tried)
            {
                tried = next;
                // The first request meets a failure again, and is told.
                await (pools.All[0].Tokenizers?.PrepareAsync(null, stoppingToken) ?? Task.CompletedTask)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            await now.Replaced.WaitAsync(stoppingToken);
        }
    }
}
