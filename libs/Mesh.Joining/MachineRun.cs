using System.Security.Cryptography;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Lending;
using Mesh.Joining.Local;
using Mesh.Joining.Replicas;
using Mesh.Ledger.Signing;
using Mesh.Platform.Paths;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Runner.Http;
using Mesh.Tunnels;
using Microsoft.Extensions.Options;

namespace Mesh.Joining;

/// <summary>One run of a joined machine. An own machine that has been in the mesh starts its runner, router and door before it looks for the home.</summary>
internal sealed class MachineRun : IAsyncDisposable
{
    private static readonly TimeSpan RenewalTime = TimeSpan.FromSeconds(2);

    private readonly JoinOptions _options;
    private readonly TlsIdentity _identity;
    private readonly JoinedMesh _joined;
    private readonly VerifierKey _key;
    private readonly MachineModels _models;
    private readonly Entrance _entrance;
    private readonly MachineDoor _door;
    private readonly MeshClock _clock;
    private readonly Action<string> _say;
    private readonly WebApplication _app;
    private readonly DialledListener _listener = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MachineRouter? _local;

    /// <param name="options">With the models and examples of last time, where none were given.</param>
    public MachineRun(
        JoinOptions options, MachineFolder folder, TlsIdentity identity, MachineModels models, Entrance entrance, MeshClock clock, Action<string> say)
    {
        (_options, _joined, _models, _entrance, _clock, _say) = (options, folder.Joined, models, entrance, clock, say);
        (_identity, _key, _door) = (identity, folder.Key.Verifier, new(options, folder, identity, entrance, clock, say));
        var servers = models.All.Where(model => model is { IsServer: true, Replica: not null }).Select(model => model.Spec with { Id = model.Replica!.Value });
        // Only fetched models give way to a stage.
        var served = options.Models ?? (models.HasOwn ? ServedModels.None : ModelFetcher.CatalogueIn(ServedModels.CacheIn(options.Folder)));
        _app = JoinedWorker.Build(options with { Models = served, Hooks = options.Hooks with { Configure = Add + options.Hooks.Configure } },
            _joined.Machine, [.. servers], models.Membership.Facts, clock, _listener, say);
        _app.MapJoined(entrance.OnGateways);
        Get<HubModels>().Schedule = (spec, download, token) => models.All.Any(model => model.Spec.Id == spec.Id && model.Origin != ModelOrigin.Own)
            ? Rest.OutsideAsync(download, token) : download(token);
        HeldFiles.Map(_app, models);
        Experts.Set(models.All);
        models.Listed += Experts.Set;
    }

    private JoinedExperts Experts => Get<JoinedExperts>();

    private MachineRest Rest => Get<MachineRest>();

    private bool Follows => _options.Models is null;

    /// <param name="isAhead">The home has not been asked yet.</param>
    /// <returns>True: the home has other times for the lease now, so the machine must start again.</returns>
    public async Task<bool> RunAsync(bool isAhead, CancellationToken cancellationToken)
    {
        // Not the caller's token: the connections have to outlast the steps that still run when it leaves.
        using var end = new CancellationTokenSource();
        var lender = new Lender(
            new(_options.Folder), Rest, Get<MeshWork>(), Get<LentModels>(), () => new IdleProbe(TimeProvider.System), _say, TimeProvider.System);
        Task[] running = [lender.RunAsync(end.Token), TellAsync(end.Token), EnterAsync(isAhead, end.Token)];
        try
        {
            await await Task.WhenAny(running).WaitAsync(cancellationToken);
            return true;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            _say("Leaving the mesh.");
            await Task.WhenAll(Get<JoinedStages>().LeaveAsync(), Get<JoinedServers>().LeaveAsync(), HandOverAsync());
            return false;
        }
        finally
        {
            await Get<ModelRunner>().DrainAsync();
            await end.CancelAsync();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _app.StopAsync(CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _door.DisposeAsync();
        await _app.DisposeAsync();
    }

    private T Get<T>() where T : notnull => _app.Services.GetRequiredService<T>();

    private void Add(WebApplicationBuilder builder)
    {
        var token = RandomNumberGenerator.GetHexString(64);
        builder.Services.AddSingleton<OwnMachineCheck>(() => _models.Membership.IsOwn);
        builder.AddLocalRunner(address: null);
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<OwnMachine>(services, _options.Folder, token, _key, _models));
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<Registrar>(services, _models, _entrance));
        if (string.IsNullOrEmpty(builder.Configuration["Mesh:ModelRoots"]))
            builder.Services.AddSingleton(ModelRoots.Of(() => [.. _models.All.Select(model => model.Spec)]));
    }

    private async Task EnterAsync(bool isAhead, CancellationToken ended)
    {
        var (registrar, node) = (Get<Registrar>(), Get<IMeshNode>());
        // Models load while the mesh lets the machine in. But only an own machine saves states, so it must know that first.
        var loading = _models.All.Count > 0 && _models.Membership.Door is not null ? Experts.LoadAsync() : null;
        var admitting = AdmitAsync(isAhead, ended);
        if (isAhead)
        {
            // Without a new certificate, the first request would be answered alone although the home is there.
            if (!(_identity.Certificate?.NotAfter.ToUniversalTime() > _clock.GetUtcNow().UtcDateTime))
                await Task.WhenAny(admitting.WaitAsync(RenewalTime, _clock, ended));
            await StartAsync(ended);
        }
        if (!await admitting)
            return;
        if (!Follows || ServedModels.Recall(_options.Folder) is not null)
            ServedModels.Keep(_options.Folder, _options.Models ?? ServedModels.None, _options.Examples);
        if (_options.Hooks.OpensDoor)
            await registrar.AskDoorAsync(ended);
        if (!isAhead)
            await StartAsync(ended);   // only now, with the genesis: it is governed from its first answer on
        var follower = new ModelFollower(_models, token => _entrance.AnyAsync(gateway => gateway.OffersAsync(token), token),
            token => Rest.OutsideAsync(stop => ServedModels.FetchAsync(_options.Folder, _entrance, _app.Services, _models, _say, stop), token),
            _say, _clock);
        var first = Follows && _models.All.Count == 0 ? FetchFirstAsync(follower, ended) : Task.CompletedTask;
        // A rest puts the download off, and the mesh shall hear why.
        await await Task.WhenAny(first, Rest.WaitUntilAsync(isResting: true, ended));
        _ = loading ?? Experts.LoadAsync();
        _ = new StandingWatch(() => Experts.All.Count(expert => expert.HasRemoteStreams), registrar.AskStandingAsync, Experts.OnRejected, _say, _clock)
            .RunAsync(ended);
        _ = Get<JoinedStages>().TellHaltsAsync(node, _say, ended);
        var serving = UnlessRefusedAsync(_entrance.ServeAsync(_listener, ended));
        await await Task.WhenAny(serving, RegisterAsync(), FollowAsync());

        async Task FollowAsync()
        {
            await first;
            await follower.RunAsync(() => MayChange() && (Follows || HasVotes()), ended);
        }

        bool HasVotes() => _models.Membership.IsOwn
            && (node.Configuration?.Tunings.Any(_models.IsVotedHere) == true || _models.All.Any(model => model.Origin == ModelOrigin.Fetched));

        bool MayChange() => _listener.ConnectedFor is not null && !node.IsHalted;

        async Task RegisterAsync() => await registrar.RunAsync(_local is null ? null : await _local.Started, MayChange, ended);
    }

    /// <returns>False: the times for the lease have changed.</returns>
    private async Task<bool> AdmitAsync(bool isAhead, CancellationToken ended)
    {
        var known = _models.Membership.Facts;
        if (isAhead && await _entrance.ReachAsync(isNew: false, ended) is var facts && facts with { Time = known.Time } != known)
        {
            _models.Hear(membership => membership with { Facts = facts });
            return false;
        }
        await UnlessRefusedAsync(Get<Registrar>().RegisterAsync(_models.Membership.Registered ?? _models.Offered, _options.Token, ended));
        return true;
    }

    /// <summary>A machine that the mesh has put out must not answer alone at its next start.</summary>
    private async Task UnlessRefusedAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (JoinRefusedException refused)
        {
            _models.Hear(known => known.Refused(refused.Message));
            throw;
        }
    }

    private async Task StartAsync(CancellationToken ended)
    {
        await _app.StartAsync(ended);
        Get<JoinedServers>().Start();
        File.Delete(DoorAddress.RouterFileIn(_options.Folder));
        if (_models.Membership.IsOwn && _options.RunRouter is { } run)
        {
            var machine = Get<OwnMachine>();
            machine.FollowHalts(ended);
            _local = new(machine, run, router => new DoorMachine(machine, _models, router, () => _listener.ConnectedFor, _say, _clock) { Rest = Rest }, _say);
            _ = _models.FollowFoldersAsync(_clock, ended);
        }
        _door.Open(_models.Membership.Door, _local);
        _started.SetResult();
    }

    /// <summary>Before it dials. Otherwise the mesh would plan stages into the memory that its models are about to take.</summary>
    private async Task FetchFirstAsync(ModelFollower follower, CancellationToken ended)
    {
        try
        {
            if (await follower.BeginAsync(ended) == ServedModels.None)
                _say($"Waiting for the mesh '{_joined.Mesh}' to send layers. Press Ctrl+C to leave.");
            await Get<Registrar>().UpdateAsync(ended);
        }
        // An own machine stays also if its home fails during the download.
        catch (JoinRefusedException refused) when (_door.IsOpen && (refused.WhyNoModel is not null || _local is not null))
        {
            _say(refused.WhyNoModel ?? refused.Message.Replace(OfferChoice.Advice, "Trying again later."));
            _say(JoinedWorker.OnlyAsks);
        }
    }

    private async Task TellAsync(CancellationToken ended)
    {
        while (true)
            try
            {
                await JoinedWorker.TellAsync(
                    Experts, Get<IHardwareSource>().Found, Get<IMeshNode>(), Get<OnDemandLease>(), _joined.Mesh, _say, _options.Hooks.Poll, _clock, ended);
            }
            // Nobody has named these models, so the door is reason enough to stay.
            catch (JoinRefusedException) when (Follows || _models.HasOwn)
            {
                await _started.Task.WaitAsync(ended);
                if (!_door.IsOpen)
                    throw;
                _say(JoinedWorker.OnlyAsks);
                for (var refused = _models.Offered; _models.Changed is var changed && _models.Offered.SequenceEqual(refused);)
                    await changed.WaitAsync(ended);
            }
    }

    private async Task HandOverAsync()
    {
        var (all, limit) = (Experts.All, Get<IOptions<WorkerOptions>>().Value.DrainTimeout);
        if (all.Sum(expert => expert.Routers.Sessions) is not (> 0 and var sessions))
            return;
        _say($"Handing over {sessions} {(sessions == 1 ? "session" : "sessions")}, for at most {limit.TotalSeconds:0.#} s. Press Ctrl+C again to stop at once.");
        await Get<ModelRunner>().DrainAsync();
        _say(all.All(expert => expert.WasDrained) ? "All sessions have moved to another replica or finished."
            : $"Some sessions had not finished after {limit.TotalSeconds:0.#} s and were cut off. Mesh__Worker__DrainTimeout sets that time.");
    }
}
