using System.Collections.Concurrent;
using Expert.Worker.Tunnels;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Mesh.Platform.Catalog;
using Mesh.Runner;
using Mesh.Runner.Experts;

namespace Expert.Worker.Joining;

/// <summary>The experts that this machine brings: named after it, and after their models where it has several.</summary>
internal sealed class JoinedExperts(
    string machine, IReadOnlyList<ExpertSpec> specs, ModelRunner host, ModelIdentities identities, JoinedStages? stages = null, JoinedServers? servers = null)
{
    private readonly ConcurrentDictionary<ExpertId, string> _rejected = [];
    private readonly ExpertSpec[] _models = [.. specs.Where(spec => spec.Source.Kind != SourceKind.Server)];
    private volatile bool _isOrdered, _hasLoaded;

    /// <summary>It has a stage, or has joined only for stages.</summary>
    public bool IsStageHost => specs.Count == 0 || stages?.HeldBytes > 0;

    /// <inheritdoc cref="JoinedServers.MayAnswer"/>
    public bool HasServer => servers is { MayAnswer: true };

    /// <summary>The mesh does not take an expert; it looks again later.</summary>
    public void OnRejected(ExpertId expert, string reason) => _rejected[expert] = reason;

    /// <summary>Why the mesh did not take it last; null: it did.</summary>
    public string? RejectionOf(HostedExpert expert) => expert.HasStreams && _rejected.TryRemove(expert.Spec.Id, out _) ? null : _rejected.GetValueOrDefault(expert.Spec.Id);

    /// <summary>Loads the models in their order, as far as they fit, until the mesh unloads one. A download keeps no other model waiting.</summary>
    public async Task LoadAsync()
    {
        foreach (var spec in _models.Where(HubModels.IsNamed))
            host.Want(Wanted.Loaded, spec);
        foreach (var spec in _models.Where(spec => !HubModels.IsNamed(spec)))
            if (!_isOrdered)
                await host.Want(Wanted.Loaded, spec).Loading;
        _hasLoaded = true;
    }

    /// <returns>False: it has no such expert.</returns>
    public async Task<bool> ObeyAsync(string name, MachineOrder order)
    {
        if (Array.Find(_models, s => s.Id.Value == name) is not { } spec)
            return false;
        _isOrdered |= order == MachineOrder.Unload;
        if (order == MachineOrder.Unload)
            await host.WantAsync(Wanted.Unloaded, spec);
        else
            host.Want(order == MachineOrder.Load ? Wanted.Loaded : Wanted.Inspected, spec);
        return true;
    }

    /// <summary>Asked for all the time, they never count as forgotten.</summary>
    public IReadOnlyList<HostedExpert> All => [.. _models.Select(spec => host.Want(Wanted.Unchanged, spec))];

    public IReadOnlyList<ExpertStatus> Describe() => [.. All.Select(Describe), .. servers?.Describe() ?? []];

    /// <summary>Its room for stages is known only when its own models have taken theirs.</summary>
    public IReadOnlyList<ExpertStatus> DescribeWithHost() =>
        // The memory of a machine that brings only servers is theirs.
        stages is null || !_hasLoaded || (_models.Length == 0 && specs.Count > 0) ? Describe() : [.. Describe(), stages.Describe(isAlone: specs.Count == 0)];

    /// <summary>The mesh knows a replica by the digest in its first card, so no card is told before the files are hashed.</summary>
    public ExpertStatus Describe(HostedExpert expert)
    {
        var status = expert.Describe() with { Worker = machine };
        if (stages?.HeldBytes is > 0 and var held && status.Memory is { } memory)
            status = status with { Memory = memory with { BudgetBytes = Math.Max(1, memory.BudgetBytes - held) } };
        if (status.Model is not { } card)
            return status;
        var digest = identities.DigestAsync(expert);
        if (digest.IsCompletedSuccessfully)
            return status with { Model = card with { Digest = digest.Result, Examples = ExampleQuestions.OrNull(expert.Spec.Examples) ?? card.Examples } };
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
            : [.. specs.Select(s => s with { Id = NameOf(machine, s.Id) })];
    }

    private static ExpertId NameOf(string machine, ExpertId expert)
    {
        var name = $"{machine}.{expert}";
        return ExpertId.Parse(name.Length <= 64 ? name : name[..64].TrimEnd('.', '_', '-'));
    }
}
