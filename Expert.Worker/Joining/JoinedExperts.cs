using System.Collections.Concurrent;
using Expert.Worker.Experts;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Mesh.Platform.Catalog;

namespace Expert.Worker.Joining;

/// <summary>The experts that this machine brings: named after it, and after their models where it has several.</summary>
internal sealed class JoinedExperts(string machine, IReadOnlyList<ExpertSpec> specs, ExpertHost host)
{
    private readonly ConcurrentDictionary<ExpertId, string> _rejected = [];

    /// <summary>The mesh does not take an expert; it looks again later.</summary>
    public void OnRejected(ExpertId expert, string reason) => _rejected[expert] = reason;

    /// <summary>Why the mesh did not take it last; null: it did.</summary>
    public string? RejectionOf(HostedExpert expert) => expert.HasStreams ? null : _rejected.GetValueOrDefault(expert.Spec.Id);

    public void Load()
    {
        foreach (var spec in specs)
            host.Ensure(spec);
    }

    /// <summary>Asked for all the time, they never count as forgotten.</summary>
    public IReadOnlyList<HostedExpert> All => [.. specs.Select(spec => host.Ensure(spec))];

    public IReadOnlyList<ExpertStatus> Describe() => [.. All.Select(e => e.Describe(machine, null))];

    /// <exception cref="CatalogException">A model is not there.</exception>
    /// <exception cref="JoinRefusedException">There are too many.</exception>
    public static IReadOnlyList<ExpertSpec> Name(string machine, string models, string baseDirectory)
    {
        var specs = ModelCatalog.Read(models, baseDirectory);
        if (specs.Count is 0 or > Machine.MostExperts)
            throw new JoinRefusedException($"A machine must have 1 to {Machine.MostExperts} models; there are {specs.Count}.");
        return specs.Count == 1 ? [specs[0] with { Id = ExpertId.Parse(machine) }] : [.. specs.Select(s => s with { Id = NameOf(machine, s.Id) })];
    }

    private static ExpertId NameOf(string machine, ExpertId expert)
    {
        var name = $"{machine}.{expert}";
        return ExpertId.Parse(name.Length <= 64 ? name : name[..64].TrimEnd('.', '_', '-'));
    }
}
