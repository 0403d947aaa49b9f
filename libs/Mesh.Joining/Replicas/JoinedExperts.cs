using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Mesh.Joining.Dialling;
using Mesh.Joining.Lending;
using Mesh.Joining.Local;
using Mesh.Platform.Catalog;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Tunnels;

namespace Mesh.Joining.Replicas;

/// <summary>The experts that this machine brings: named after it, and after their models where it has several.</summary>
public sealed class JoinedExperts(
    string machine, IReadOnlyList<ExpertSpec> specs, ModelRunner host, ModelIdentities identities, JoinedStages? stages = null, JoinedServers? servers = null,
    MachineRest? rest = null)
{
    private readonly ConcurrentDictionary<ExpertId, string> _rejected = [];
    private readonly ConcurrentDictionary<string, bool> _former = [];
    private volatile IReadOnlyList<MachineModel> _all = [.. specs.Select(spec => new MachineModel(spec, ModelOrigin.Named, spec.Id))];
    private volatile bool _isOrdered, _hasLoaded, _hasSkipped;

    /// <summary>It has a stage, or has joined only for stages.</summary>
    public bool IsStageHost => OffersNothing || stages?.HeldBytes > 0;

    /// <summary>Those that the mesh may ask the runner for.</summary>
    internal IEnumerable<MachineModel> Offered => _all.Where(model => model is { Replica: not null, IsServer: false });

    /// <summary>It loads nothing for the mesh then.</summary>
    public bool IsResting => rest is { IsResting: true };

    private bool OffersNothing => _all.All(model => model.Replica is null);

    /// <inheritdoc cref="JoinedServers.MayAnswer"/>
    public bool HasServer => servers is { MayAnswer: true };

    /// <summary>The mesh does not take an expert; it looks again later.</summary>
    public void OnRejected(ExpertId expert, string reason) => _rejected[expert] = reason;

    /// <summary>Why the mesh did not take it last; null: it did.</summary>
    public string? RejectionOf(HostedExpert expert) => (ModelOf(expert)?.Replica ?? expert.Spec.Id) is var name
        && expert.HasRemoteStreams && _rejected.TryRemove(name, out _) ? null : _rejected.GetValueOrDefault(name);

    /// <summary>Takes a new list. Models that have gone are unloaded, and those that were fetched are loaded if they fit.</summary>
    internal void Set(IReadOnlyList<MachineModel> models)
    {
        (var before, _all) = (_all, models);
        host.Tune(models.ToDictionary(model => model.Spec.Id, model => model.Tuning));
        foreach (var replica in before.Select(model => model.Replica).OfType<ExpertId>())
            _former[replica.Value] = true;
        foreach (var gone in before.ExceptBy(models.Select(model => model.Spec.Id), model => model.Spec.Id))
            _ = host.RemoveAsync(gone.Spec.Id);
        foreach (var added in models.ExceptBy(before.Select(model => model.Spec), model => model.Spec))
            if (_hasLoaded && added.Origin == ModelOrigin.Fetched)
                Load(added.Spec);
    }

    /// <param name="name">In the mesh.</param>
    public HostedExpert? Find(string name) => SpecOf(name) is { } spec ? host.Find(spec.Id) : null;

    /// <summary>Loads the models in their order, as far as they fit, until the mesh unloads one. A download keeps no other model waiting.</summary>
    public async Task LoadAsync()
    {
        // A computer may have a whole library of its own. Those models wait for a request.
        ExpertSpec[] models = [.. Offered.Where(model => model.Origin != ModelOrigin.Own).Select(model => model.Spec)];
        foreach (var spec in models.Where(HubModels.IsNamed))
            Load(spec);
        foreach (var spec in models.Where(spec => !HubModels.IsNamed(spec)))
            if (!_isOrdered && _all.Any(model => model.Spec == spec))
                await (Load(spec)?.Loading ?? Task.CompletedTask);
        _hasLoaded = true;
    }

    /// <summary>Makes up for the loads that fell into a rest.</summary>
    public Task LoadSkippedAsync() => Interlocked.Exchange(ref _hasSkipped, false) ? LoadAsync() : Task.CompletedTask;

    /// <returns>False: it never had such an expert. The mesh hears of a removal only a moment later.</returns>
    public async Task<bool> ObeyAsync(string name, MachineOrder order)
    {
        if (SpecOf(name) is not { } spec)
            return _former.ContainsKey(name);
        if (IsResting)
            return true;
        _isOrdered |= order == MachineOrder.Unload;
        if (order == MachineOrder.Unload)
            await host.WantAsync(Wanted.Unloaded, spec);
        else
            host.Want(order == MachineOrder.Load ? Wanted.Loaded : Wanted.Inspected, spec);
        return true;
    }

    /// <summary>Asked for all the time, they never count as forgotten.</summary>
    public IReadOnlyList<HostedExpert> All => [.. Offered.Select(model => host.Want(Wanted.Unchanged, model.Spec))];

    public IReadOnlyList<ExpertStatus> Describe() => [.. All.Select(Describe).Concat(servers?.Describe() ?? []).Select(Mark)];

    /// <summary>Its room for stages is known only when its own models have taken theirs.</summary>
    public IReadOnlyList<ExpertStatus> DescribeWithHost() =>
        // The memory of a machine that brings only servers is theirs.
        stages is null || !_hasLoaded || !(Offered.Any() || OffersNothing) ? Describe() : [.. Describe(), Mark(stages.Describe(isAlone: OffersNothing))];

    /// <summary>The mesh knows a replica by the digest in its first card, so no card is told before the files are hashed.</summary>
    public ExpertStatus Describe(HostedExpert expert)
    {
        var model = ModelOf(expert);
        var status = expert.Describe() with { Id = model?.Replica ?? expert.Spec.Id, Worker = machine, KeepAlive = model?.Spec.KeepAlive ?? expert.KeepAlive };
        if ((stages?.HeldBytes ?? 0) + LocalBytes() is > 0 and var held && status.Memory is { } memory)
            status = status with { Memory = memory with { BudgetBytes = Math.Max(1, memory.BudgetBytes - held) } };
        if (status.Model is not { } card)
            return status;
        var digest = identities.DigestAsync(expert);
        var examples = ExampleQuestions.OrNull(expert.Spec.Examples) ?? card.Examples;
        if (digest.IsCompletedSuccessfully)
            return status with { Model = card with { Digest = digest.Result, Examples = examples, OwnName = model?.OwnName } };
        return digest.Exception is { } fault
            ? status with { State = ExpertState.Refused, Reason = $"Its files cannot be read: {fault.GetBaseException().Message}", Model = null }
            : status with { State = ExpertState.Loading, Reason = "Its machine is computing the hash of its files.", Model = null };
    }

    /// <param name="examples">Of its only model, in place of a catalogue's.</param>
    /// <exception cref="CatalogException">A model is not there, or there are examples for several.</exception>
    /// <exception cref="JoinRefusedException">There are too many.</exception>
    public static IReadOnlyList<ExpertSpec> Name(string machine, string models, string baseDirectory, ExampleQuestions? examples = null)
    {
        var specs = ModelCatalog.ReadAll(models, baseDirectory).Experts;
        if (specs.Count is 0 or > Machine.MostExperts)
            throw new JoinRefusedException($"A machine must have 1 to {Machine.MostExperts} models; there are {specs.Count}. Name the ones that you want, separated by ';'.");
        if (examples is not null && specs.Count > 1)
            throw new CatalogException($"--examples is for one model, but there are {specs.Count}. Give each its own \"examples\" in a catalogue, and name that with --models.");
        return specs.Count == 1 ? [specs[0] with { Id = ExpertId.Parse(machine), Examples = examples ?? specs[0].Examples }]
            : [.. specs.Select(s => s with { Id = MachineModel.ReplicaOf(machine, s.Id) })];
    }

    private ExpertStatus Mark(ExpertStatus status) => rest?.Mark(status) ?? status;

    private HostedExpert? Load(ExpertSpec spec)
    {
        if (!IsResting)
            return host.Want(Wanted.Loaded, spec);
        _hasSkipped = true;
        return null;
    }

    private ExpertSpec? SpecOf(string name) => Offered.FirstOrDefault(model => model.Replica?.Value == name)?.Spec;

    private MachineModel? ModelOf(HostedExpert expert) => _all.FirstOrDefault(model => model.Spec.Id == expert.Spec.Id);

    /// <summary>What the models hold that the mesh does not know.</summary>
    private long LocalBytes() =>
        _all.Sum(model => model.Replica is null && host.Find(model.Spec.Id) is { HoldsMemory: true, Card: { } card } ? card.MemoryBytes : 0);
}
