using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Local;
using Mesh.Runner;

namespace Mesh.Joining;

/// <summary>Keeps the ledger's list of this machine's experts up to date, and asks what the mesh calls them.</summary>
internal sealed class Registrar(MachineModels models, Entrance entrance, ModelRunner runner, IMeshNode node, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);

    private MeshConfiguration? _followed;

    /// <exception cref="JoinRefusedException">The mesh is halted, or has put this machine out.</exception>
    public async Task RegisterAsync(IReadOnlyList<ExpertId> experts, JoinToken? token, CancellationToken cancellationToken)
    {
        await entrance.JoinAsync(experts, token, cancellationToken);
        models.Hear(known => known with { Registered = experts, Refusal = null });
    }

    public async Task UpdateAsync(CancellationToken cancellationToken)
    {
        if (models.Offered is var offered && !offered.ToHashSet().SetEquals(models.Membership.Registered ?? []))
            await RegisterAsync(offered, null, cancellationToken);
    }

    public async Task<ReplicaStanding[]> AskStandingAsync(CancellationToken cancellationToken)
    {
        var standings = await entrance.AnyAsync(gateway => gateway.StandingAsync(cancellationToken), cancellationToken);
        models.HearNames(model => model.Origin == ModelOrigin.Fetched ? null : Array.Find(standings, one => one.Id == model.Replica)?.Naming);
        return standings;
    }

    public async Task AskDoorAsync(CancellationToken cancellationToken)
    {
        var door = await MachineDoor.AskAsync(entrance, time, cancellationToken);
        models.Hear(known => known with { Door = door });
    }

    /// <param name="mayChange">False while the home is away or halted.</param>
    public async Task RunAsync(ILocalRouter? router, Func<bool> mayChange, CancellationToken cancellationToken)
    {
        for (var pause = FirstPause; ;)
        {
            var changed = models.Changed;
            try
            {
                if (mayChange())
                    await FollowAsync(router, cancellationToken);
            }
            catch (Exception fault) when (fault is HttpRequestException or JoinRefusedException or OperationCanceledException)
            {
                // The next round tries again. The connection reports a mesh that is away, and a revocation.
            }
            await changed.WaitAsync(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            pause = changed.IsCompleted ? FirstPause : pause * 2 < models.PollPause ? pause * 2 : models.PollPause;
        }
    }

    private async Task FollowAsync(ILocalRouter? router, CancellationToken cancellationToken)
    {
        if (router is not null)
        {
            var read = models.All.Where(model => model.Origin == ModelOrigin.Own).Select(model => model.Spec.Id)
                .Where(id => runner.Find(id) is { Card: not null, IsRefused: false }).ToHashSet();
            // The configuration comes some seconds after a vote, so a new model asks by itself. Versions go back when a home is restored.
            var now = node.Configuration;
            if (!ReferenceEquals(now, _followed) || read.Any(id => !models.Membership.OwnNames.ContainsKey(id.Value)))
                await AskDoorAsync(cancellationToken);
            _followed = now;
            models.NameOwn(id => read.Contains(id) ? router.NameOf(id) : null);
        }
        await UpdateAsync(cancellationToken);
        // A pull at the home may take the name of an own model, or bring another embedder.
        if (router is not null && models.All.Any(model => model is { Replica: not null, IsServer: false, Origin: not ModelOrigin.Fetched }))
            await AskStandingAsync(cancellationToken);
    }
}
