using System.Buffers.Binary;
using System.Security.Cryptography;
using Expert.Worker.Streams;
using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Tunnels;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Actors;

/// <summary>Turns the calls of <see cref="ExpertActorContract"/> for one replica into those of its runner. For one call at a time.</summary>
/// <param name="machines">Null where no machine can dial in.</param>
internal sealed class ExpertHandler(
    ExpertOwners.Owner owner, Func<ExpertSpec?, Task> store, ModelRunner experts, StreamAdmitter admit, WorkerIdentity identity, HaltCheck checkHalt,
    IOptions<WorkerOptions> options, ExpertOwners owners, DownloadJobs downloads, TimeProvider time, MachineRelay? machines = null,
    FleetRelay? fleets = null)
{
    private readonly StepBatch _steps = new(options.Value.StepTurn, options.Value.StepLinger, time);
    private readonly PendingWork _pending = new(options.Value.StepTurn, time);
    private ExpertSpec? _spec = owner.IsShared ? null : experts.Find(owner.Expert)?.Spec;
    private bool _wasUnloaded;

    public ExpertSpec? Spec => _spec;

    private ExpertSpec Known => _spec ?? throw new InvalidOperationException($"Expert '{owner.Expert}' has no specification: configure it first.");

    private MachineRelay? Relay => _spec?.Source.Machine is null ? null : machines;

    /// <summary>The actors of a gateway's own type stand for replicas behind its tunnels. One that names no machine is on a fleet's worker.</summary>
    private FleetRelay? Fleet => Relay is null && owner.ActorType == ExpertActorContract.MachineActorTypeOn(identity.Key) ? fleets : null;

    private IModelRunner Runner => Relay ?? Fleet ?? (IModelRunner)experts;

    /// <summary>The first call brings up the replica. That call may bring another model: then the stored one is of an earlier start, and must not be fetched or refused.</summary>
    /// <param name="stored">What <paramref name="store"/> got last.</param>
    /// <param name="store">Keeps the specification durably; null removes it. An actor of a worker's own type cannot come up elsewhere, so it stores nothing.</param>
    public static ExpertHandler Create(IServiceProvider services, ExpertOwners.Owner owner, ExpertSpec? stored, Func<ExpertSpec?, Task> store)
    {
        var handler = ActivatorUtilities.CreateInstance<ExpertHandler>(services, owner, owner.IsShared ? store : _ => Task.CompletedTask);
        handler._spec ??= stored;
        return handler;
    }

    public Task<ExpertStatus> ConfigureAsync(ExpertSpec spec) => WantAsync(Wanted.Loaded, spec);

    public Task<ExpertStatus> InspectAsync(ExpertSpec spec) => WantAsync(Wanted.Inspected, spec);

    public Task<ExpertStatus> UnloadAsync() => WantAsync(Wanted.Unloaded, _spec);

    public Task<ExpertStatus> DescribeAsync() => WantAsync(Wanted.Unchanged, _spec);

    public Task<StreamAdmission> AdmitAsync(string router) => SpeakAsync(() => Task.FromResult(admit(owner.Expert, router)));

    public Task<byte[]> StepAsync(byte[] batch) => SpeakAsync(() => _steps.RunAsync(
        experts.Find(owner.Expert) ?? throw new InvalidOperationException("Only direct streams reach a joined machine or a fleet."), batch));

    public Task ReleaseAsync(byte[] sessions)
    {
        for (var rest = sessions.AsSpan(); rest.Length >= 8; rest = rest[8..])
        {
            var session = new SessionId(BinaryPrimitives.ReadUInt64LittleEndian(rest));
            _steps.Forget(session);
            experts.Find(owner.Expert)?.Release(session);
        }
        return Task.CompletedTask;
    }

    public async Task<byte[]> EmbedAsync(byte[] texts) =>
        await SpeakAsync(() => _pending.RunAsync(Convert.ToHexString(SHA256.HashData(texts)), () => Runner.EmbedAsync(Known, texts))) ?? [];

    public async Task<string> IdentifyAsync() => await _pending.RunAsync("identity", () => Runner.IdentifyAsync(Known)) ?? "";

    public async Task<string> DigestAsync() => await _pending.RunAsync("digest", () => Runner.DigestAsync(Known)) ?? "";

    public async Task<byte[]> TokenizerAsync(int offset) =>
        await _pending.RunAsync($"tokenizer {offset}", () => Runner.TokenizerAsync(Known, offset)) ?? [];

    public Task<DownloadReport> DownloadAsync(DownloadOrder order)
    {
        if (order.Action != DownloadAction.Cancel)
            checkHalt();
        return downloads.FollowAsync(order);
    }

    public async Task RejectAsync(string reason)
    {
        await (Relay?.RejectAsync(Known, reason) ?? Task.CompletedTask);
        await RetireAsync();
    }

    public async Task LeaveAsync()
    {
        _wasUnloaded = true;
        if (_spec is not null && owners.Release(owner))
            await Runner.WantAsync(Wanted.Elsewhere, _spec);
    }

    public async Task RetireAsync()
    {
        await store(null);
        owners.Release(owner);
        if (_spec is not null)
            await Runner.WantAsync(Wanted.Gone, _spec);
        _spec = null;
    }

    private async Task<ExpertStatus> WantAsync(Wanted wanted, ExpertSpec? spec)
    {
        if (spec is null)
            return new() { Id = owner.Expert, State = ExpertState.Unknown, Worker = identity.Name, Protocol = MeshProtocol.Number };
        if (spec.Id != owner.Expert)
            throw new ArgumentException($"Actor '{owner.Expert}' was given the specification of '{spec.Id}'.");
        if (spec != _spec)
            checkHalt();
        if (spec != _spec || spec.Tuning != _spec?.Tuning)
        {
            await store(spec);
            _spec = spec;
        }
        _wasUnloaded = wanted == Wanted.Unloaded || (_wasUnloaded && wanted != Wanted.Loaded);
        owners.Take(owner);
        var status = await Runner.WantAsync(wanted, spec);
        if (wanted != Wanted.Unchanged || status.Model is null)
            _pending.Clear();
        return Fleet is not null ? identity.Stamp(status) with { Worker = status.Worker } : identity.Stamp(status);
    }

    /// <summary>What was computed while the mesh was being halted is not told.</summary>
    private async Task<T> SpeakAsync<T>(Func<Task<T>> work)
    {
        checkHalt();
        // An actor that has just moved here loads its expert for an answer that is under way. Otherwise only the router decides that.
        if (Runner == experts)
            experts.Want(!_wasUnloaded && experts.Find(owner.Expert) is null ? Wanted.Loaded : Wanted.Unchanged, Known);
        else
            Relay?.Reach(Known);
        var answer = await work();
        checkHalt();
        return answer;
    }
}
