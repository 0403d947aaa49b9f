using System.Buffers.Binary;
using Dapr.Actors.Runtime;
using Expert.Worker.Experts;
using Expert.Worker.Streams;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Governance.Http;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Actors;

/// <summary>
/// The expert's virtual actor: says where the expert lives and who may talk to it. Its state is the specification alone, so it can come up on any
/// worker; what is loaded belongs to the process (<see cref="ExpertHost"/>).
/// </summary>
[Actor(TypeName = ExpertActorContract.ActorType)]
internal sealed partial class ExpertActor(
    ActorHost host, ExpertHost experts, StreamTickets tickets, WorkerIdentity identity, ModelIdentities identities, IMeshNode node, IOptions<WorkerOptions> options,
    TokenizerSender tokenizers, ExpertOwners owners, TimeProvider time)
    : Actor(host), IExpertActor
{
    private const string SpecState = "spec";
    private readonly StepBatch _steps = new(options.Value.StepTurn, options.Value.StepLinger, time);
    private readonly PendingEmbeddings _embeddings = new(options.Value.StepTurn, time);
    private ExpertSpec? _spec;
    private bool _wasUnloaded;

    /// <summary>An actor of this worker's own type cannot come up elsewhere, so it stores nothing.</summary>
    private bool IsStored => Host.ActorTypeInfo.ActorTypeName == ExpertActorContract.ActorType;

    private ExpertOwners.Owner AsOwner => new(ExpertId.Parse(Id.GetId()), Host.ActorTypeInfo.ActorTypeName);

    protected override async Task OnActivateAsync()
    {
        // The call that woke the actor brings up the expert. It may bring another model: then the stored one is of an earlier start, and must not be fetched or refused.
        _spec = !IsStored ? experts.Find(AsOwner.Expert)?.Spec : await StateManager.TryGetStateAsync<ExpertSpec>(SpecState) is { HasValue: true } stored ? stored.Value : null;
        LogActivated(Logger, Id.GetId(), _spec?.ModelPath ?? "none yet");
    }

    protected override Task OnDeactivateAsync()
    {
        LogDeactivated(Logger, Id.GetId());
        return LeaveAsync();
    }

    public async Task<ExpertStatus> ConfigureAsync(ExpertSpec spec)
    {
        await StoreAsync(spec);
        _wasUnloaded = false;
        return await DescribeAsync(experts.Ensure(spec, again: true));
    }

    public async Task<ExpertStatus> InspectAsync(ExpertSpec spec)
    {
        await StoreAsync(spec);
        return await DescribeAsync(experts.Inspect(spec));
    }

    public async Task<ExpertStatus> UnloadAsync()
    {
        _wasUnloaded = true;
        return _spec is not null && await experts.UnloadAsync(_spec.Id) is { } expert ? Describe(expert) : await DescribeAsync();
    }

    public Task<ExpertStatus> DescribeAsync() => _spec is null
        ? Task.FromResult(new ExpertStatus { Id = ExpertId.Parse(Id.GetId()), State = ExpertState.Unknown, Worker = identity.Name })
        : DescribeAsync(experts.Inspect(_spec, again: false));

    public Task<StreamAdmission> AdmitAsync(string router)
    {
        node.RequireSpeech();
        var expert = Hosted();
        if (identity.StreamUrlOf(expert.Spec.Id) is not { } url)
            throw new InvalidOperationException("This worker serves no direct stream (Mesh:StreamPort).");
        var (ticket, expires) = tickets.Issue(expert.Spec.Id, router);
        return Task.FromResult(new StreamAdmission(url, ticket, expires));
    }

    public Task<byte[]> StepAsync(byte[] batch) => SpeakAsync(() => _steps.RunAsync(Hosted(), batch));

    public Task ReleaseAsync(byte[] sessions)
    {
        var expert = Hosted(loads: false);
        for (var rest = sessions.AsSpan(); rest.Length >= 8; rest = rest[8..])
        {
            var session = new SessionId(BinaryPrimitives.ReadUInt64LittleEndian(rest));
            _steps.Forget(session);
            expert.Release(session);
        }
        return Task.CompletedTask;
    }

    public Task<byte[]> EmbedAsync(byte[] texts) => SpeakAsync(() => _embeddings.RunAsync(Hosted(), texts));

    public Task<string> IdentifyAsync() => WithinTurnAsync(identities.OfAsync(Hosted(loads: false)));

    public Task<string> DigestAsync() => WithinTurnAsync(identities.DigestAsync(Hosted(loads: false)));

    public Task<byte[]> TokenizerAsync(int offset) => tokenizers.TurnAsync(Hosted(loads: false), offset);

    public async Task RejectAsync(string reason)
    {
        if (_spec is not null && experts.Find(_spec.Id)?.Machine is { } machine)
            await machine.RejectAsync(reason);
        await RetireAsync();
    }

    public async Task LeaveAsync()
    {
        _wasUnloaded = true;
        if (_spec is not null && owners.Release(AsOwner))
            await experts.LeaveAsync(_spec.Id);
    }

    public async Task RetireAsync()
    {
        if (IsStored)
        {
            await StateManager.TryRemoveStateAsync(SpecState);
            await SaveStateAsync();
        }
        owners.Release(AsOwner);
        if (_spec is not null)
            await experts.RemoveAsync(_spec.Id);
        _spec = null;
    }

    /// <summary>Hashing a large file takes longer than a turn may.</summary>
    private async Task<string> WithinTurnAsync(Task<string> hash)
    {
        await Task.WhenAny(hash, Task.Delay(options.Value.StepTurn, time, CancellationToken.None));
        return hash.IsCompleted ? await hash : "";
    }

    /// <summary>What was computed while the mesh was being halted is not told.</summary>
    private async Task<byte[]> SpeakAsync(Func<Task<byte[]>> work)
    {
        node.RequireSpeech();
        var answer = await work();
        node.RequireSpeech();
        return answer;
    }

    private async Task StoreAsync(ExpertSpec spec)
    {
        if (spec.Id.Value != Id.GetId())
            throw new ArgumentException($"Actor '{Id}' was given the specification of '{spec.Id}'.");
        if (spec == _spec)
            return;
        node.RequireSpeech();
        if (IsStored)
        {
            await StateManager.SetStateAsync(SpecState, spec);
            await SaveStateAsync();
        }
        _spec = spec;
    }

    /// <param name="loads">An actor that has just moved here loads its expert for an answer that is under way. Otherwise only the router decides that.</param>
    private HostedExpert Hosted(bool loads = true) => _spec is null
        ? throw new InvalidOperationException($"Expert '{Id}' has no specification: configure it first.")
        : loads && !_wasUnloaded && experts.Find(_spec.Id) is null ? experts.Ensure(_spec) : experts.Inspect(_spec, again: false);

    private async Task<ExpertStatus> DescribeAsync(HostedExpert expert)
    {
        owners.Take(AsOwner);
        await expert.SettleAsync(options.Value.StepTurn);
        return Describe(expert);
    }

    private ExpertStatus Describe(HostedExpert expert) => expert.Describe(identity.Name, identity.StreamUrlOf(expert.Spec.Id));

    [LoggerMessage(LogLevel.Information, "Actor {Expert} is activated; model: {Model}")]
    private static partial void LogActivated(ILogger logger, string expert, string? model);

    [LoggerMessage(LogLevel.Information, "Actor {Expert} is deactivated")]
    private static partial void LogDeactivated(ILogger logger, string expert);
}
