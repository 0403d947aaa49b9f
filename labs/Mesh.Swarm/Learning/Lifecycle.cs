using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Learning;

/// <summary>Carries out the births and deaths that the broker decides. Every step may be repeated, also late and by several callers at once.</summary>
internal sealed class Lifecycle(ISwarmUnits units, Calls calls, Func<Task<IReadOnlyList<Genome>>> founders)
{
    private const int MostSweeps = 8;

    /// <summary>
    /// Reports to the broker and does what it asks. A birth or burial that fails stays open at the broker for the next caller, and this does not throw:
    /// one host that is down must not hold up the lessons of all other agents.
    /// </summary>
    public async Task<Census> SettleAsync(Report report, CancellationToken cancellationToken)
    {
        var (triedBirths, triedBurials) = (new HashSet<AgentId>(), new HashSet<AgentId>());
        while (true)
        {
            var census = await calls.OneAsync(token => units.Broker.ReportAsync(report, token), cancellationToken);
            var genomes = census.Unborn.Any(division => division.Parent is null) ? await founders().WaitAsync(cancellationToken) : [];
            var births = Task.WhenAll(census.Unborn.Where(d => triedBirths.Add(d.Child)).Select(d => TryAsync(d.Child, token => BearAsync(d, genomes, token), cancellationToken)));
            var burials = Task.WhenAll(census.Unburied.Where(triedBurials.Add).Select(a => TryAsync(a, token => units.Agent(a.Place).DieAsync(a, token), cancellationToken)));
            // The statuses go along again, because a division may have waited for these births.
            report = report with { Born = [.. (await births).OfType<AgentId>()], Buried = [.. (await burials).OfType<AgentId>()] };
            cancellationToken.ThrowIfCancellationRequested();
            if (report is { Born: [], Buried: [] })
                return census;
        }
    }

    /// <exception cref="IOException">A birth is still open.</exception>
    public async Task<Census> BearAllAsync(CancellationToken cancellationToken) =>
        await SettleAsync(Report.Nothing, cancellationToken) is var census && census.Unborn is [var open, ..]
            ? throw new IOException($"Failed to create learner {open.Child}: its actor or its parent's is not responding.")
            : census;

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
                census = await BearAllAsync(cancellationToken);
            await calls.AllAsync(Enumerable.Range(0, census.Places), call, cancellationToken);
            told = census.Births;
        }
        throw new TimeoutException("Learners were created faster than they could be reached. Try again.");
    }

    private async Task<AgentId?> TryAsync(AgentId agent, Func<CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        var step = calls.AllAsync([agent], (_, token) => call(token), cancellationToken);
        await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return step.IsCompletedSuccessfully ? agent : null;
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
