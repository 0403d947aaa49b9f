using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Templates.Refusals;

namespace Mesh.Workers;

/// <summary>Has the examples of a new expert placed in the gate of <c>mesh</c> before anybody asks. It loads no model for that.</summary>
public sealed class GateWarmer(ExpertDirectory experts, IPoolSource pools, IPoolRules rules, TimeProvider time) : BackgroundService
{
    /// <summary>Changes come in bursts, and a new tokenizer takes a moment to load.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var change = Task.CompletedTask; ; await change)
        {
            await Task.Delay(SettleTime, time, stoppingToken);
            change = rules.WaitForChangeAsync(stoppingToken);
            try
            {
                if (!experts.IsStarting && rules.MaySpeak && pools.All[0] is var pool)
                    pool.GateReader.Prepare(pool, rules.RoutingOf(pool, ExpertFilter.All).Current);
            }
            catch (Exception fault) when (fault is ApiException or TemplateException)
            {
                // The first request meets it again, and logs it.
            }
        }
    }
}
