using Mesh.Swarm.Agents;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Brokers;

/// <summary>The unit that holds the <see cref="Population"/>. One call at a time.</summary>
public sealed class Broker(IUnitStore store, SwarmOptions options) : IBroker
{
    private readonly StateCache<Population> _state = new(store, cancellationToken => Population.LoadAsync(store, options.Checked(), cancellationToken));

    public async Task<IReadOnlyList<AgentId>> SampleAsync(Sample sample, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(sample.Count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(sample.Count, Sample.Most);
        return (await _state.GetAsync(cancellationToken)).Draw(sample);
    }

    public async Task<Census> ReportAsync(Report report, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Math.Max(report.Learned.Count, Math.Max(report.Born.Count, report.Buried.Count)), SwarmOptions.MostAsked);
        return (await _state.ChangeAsync(population => population.Take(report), cancellationToken)).Census;
    }

    public async Task<Census> CountAsync(CancellationToken cancellationToken) => (await _state.GetAsync(cancellationToken)).Census;
}
