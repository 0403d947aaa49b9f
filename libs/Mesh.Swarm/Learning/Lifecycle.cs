using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Learning;

/// <summary>Carries out the births and deaths that the broker decides. Every step may be repeated, also late and by several callers at once.</summary>
internal sealed class Lifecycle(ISwarmUnits units, Calls calls, Func<Task<IReadOnlyList<Genome>>> founders)
{
    private const int MostSweeps = 8;

    /// <summary>Reports to the broker and does what it asks until nothing is open.</summary>
    public async Task<Census> SettleAsync(Report report, CancellationToken cancellationToken)
    {
        var census = await calls.OneAsync(token => units.Broker.ReportAsync(report, token), cancellationToken);
        while (census is not { Unborn: [], Unburied: [] })
        {
            var genomes = census.Unborn.Any(division => division.Parent is null) ? await founders().WaitAsync(cancellationToken) : [];
            await Task.WhenAll(
                calls.AllAsync(census.Unborn, (division, token) => BearAsync(division, genomes, token), cancellationToken),
                calls.AllAsync(census.Unburied, (agent, token) => units.Agent(agent.Place).DieAsync(agent, token), cancellationToken));
            // The statuses go along again, because a division may have waited for these births.
            var done = report with { Born = [.. census.Unborn.Select(division => division.Child)], Buried = census.Unburied };
            census = await calls.OneAsync(token => units.Broker.ReportAsync(done, token), cancellationToken);
        }
        return census;
    }

    /// <summary>Calls every place. A child that is born meanwhile may have inherited what the call was to remove, so then it calls them again.</summary>
    public async Task TellAllAsync(Func<int, CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        var told = 0L;
        for (var sweep = 0; sweep < MostSweeps; sweep++)
        {
            var census = await calls.OneAsync(units.Broker.CountAsync, cancellationToken);
            if (census.Births == told)
                return;
            if (census.Unborn.Count > 0)
                census = await SettleAsync(Report.Nothing, cancellationToken);
            await calls.AllAsync(Enumerable.Range(0, census.Places), call, cancellationToken);
            told = census.Births;
        }
        throw new TimeoutException("Agents were born faster than all could be reached. Try again.");
    }

    private async Task BearAsync(Division division, IReadOnlyList<Genome> genomes, CancellationToken cancellationToken)
    {
        var heritage = division.Parent is { } parent
            ? await units.Agent(parent.Place).BequeathAsync(parent, cancellationToken)
            : Heritage.OfFounder(genomes[(int)((division.Child.Number - 1) % genomes.Count)]);
        // The broker lets no parent die before its child is born. So without a parent, another caller has done this birth.
        if (heritage is not null)
            await units.Agent(division.Child.Place).BearAsync(new(division.Child, heritage), cancellationToken);
    }
}
