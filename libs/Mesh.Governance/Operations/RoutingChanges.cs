using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Operations on what sessions are answered with.</summary>
internal static class RoutingChanges
{
    private const int MostWhy = 2000;

    /// <summary>A quarantine holds for the sessions of a canary too; every other operation is tried on a routing of its own.</summary>
    public static MeshConfiguration Apply(Operation operation, MeshConfiguration before) => before with
    {
        Routing = Apply(operation, before.Routing),
        Canary = operation is QuarantineExpert quarantine && before.Canary is { } canary && !canary.Routing.Experts.Quarantined.Contains(quarantine.Expert)
            ? canary with { Routing = Apply(operation, canary.Routing) }
            : before.Canary,
    };

    public static RoutingSettings Apply(Operation operation, RoutingSettings before) => operation switch
    {
        SetEnsemble set => before with { Ensemble = Merged(before.Ensemble, set.Ensemble) },
        SetGate set => before with { Gate = set.Hash },
        SetPhase set => before with { Phase = set.Phase },
        _ => before with { Experts = Apply(operation, before.Experts) },
    };

    private static ExpertSettings Apply(Operation operation, ExpertSettings before)
    {
        switch (operation)
        {
            case QuarantineExpert(var expert, var why):
                Change.Require(why.Length is > 0 and <= MostWhy, $"The reason for quarantining an expert must have 1 to {MostWhy} characters.");
                Change.Require(!before.Quarantined.Contains(expert), $"The expert '{expert}' is already in quarantine.");
                return before with { Quarantined = [.. before.Quarantined, expert] };
            case ReleaseExpert(var expert):
                Change.Require(before.Quarantined.Contains(expert), $"The expert '{expert}' is not in quarantine.");
                return before with { Quarantined = Without(before.Quarantined, expert) };
            case AdmitExpert(var spec):
                return before with
                {
                    Admitted = [.. before.Admitted.Where(e => e.Id != spec.Id), spec with { Replicas = 1, Examples = null }],
                    Removed = Without(before.Removed, spec.Id),
                    Replicas = ReplicasWith(before, spec.Id, spec.Replicas),
                    Examples = ExamplesWith(before, spec.Id, spec.Examples),
                };
            case SetReplicas(var expert, var number):
                Change.Require(!before.Removed.Contains(expert), $"The expert '{expert}' is removed. Admit it again to give it replicas.");
                return before with { Replicas = ReplicasWith(before, expert, number, keepsOne: before.Admitted.All(e => e.Id != expert)) };
            case SetExamples(var expert, var examples):
                Change.Require(examples is not null, "The examples must be a list.");
                Change.Require(!before.Removed.Contains(expert), $"The expert '{expert}' is removed. Admit it again to give it examples.");
                return before with { Examples = ExamplesWith(before, expert, examples) };
            case CreateModel(var model):
                Change.Require(model.IsWellFormed, $"The model has an invalid name, message, parameter or adapter. {NamedModel.NameRule}");
                return before with { Named = [.. (before.Named ?? []).Where(other => !other.IsCalled(model.Name)), model] };
            case RemoveModel(var name):
                var others = (before.Named ?? []).Where(model => !model.IsCalled(name)).ToList();
                Change.Require(others.Count < before.Named?.Count, $"No vote has created a model '{name}'.");
                return before with { Named = others.Count > 0 ? others : null };
            case RemoveExpert(var expert):
                Change.Require(!before.Removed.Contains(expert), $"The expert '{expert}' is already removed.");
                return before with
                {
                    Admitted = [.. before.Admitted.Where(e => e.Id != expert)],
                    Removed = [.. before.Removed, expert],
                    Replicas = ReplicasWith(before, expert, 1),
                    Examples = ExamplesWith(before, expert, null),
                };
            default:
                throw new ArgumentException($"{operation.GetType().Name} is not an operation on routing.", nameof(operation));
        }
    }

    /// <param name="keepsOne">The expert is the catalogue's, which may ask for more than one.</param>
    private static List<ReplicaCount>? ReplicasWith(ExpertSettings before, ExpertId expert, int number, bool keepsOne = false)
    {
        var counts = (before.Replicas ?? []).Where(count => count.Id != expert).ToList();
        if (number != 1 || keepsOne)
            counts.Add(new(expert, number));
        return counts.Count == 0 ? null : [.. counts.OrderBy(count => count.Id.Value, StringComparer.Ordinal)];
    }

    /// <param name="questions">Null: nothing is decided for this expert.</param>
    private static List<GivenExamples>? ExamplesWith(ExpertSettings before, ExpertId expert, IReadOnlyList<string>? questions)
    {
        var lists = (before.Examples ?? []).Where(given => given.Id != expert).ToList();
        if (questions is not null)
            lists.Add(new(expert, questions));
        return lists.Count == 0 ? null : [.. lists.OrderBy(given => given.Id.Value, StringComparer.Ordinal)];
    }

    private static EnsembleSettings Merged(EnsembleSettings before, EnsembleSettings set)
    {
        Change.Require(!set.IsEmpty, "No setting was given.");
        return before.With(set);
    }

    private static IReadOnlyList<ExpertId> Without(IReadOnlyList<ExpertId> list, ExpertId expert) => [.. list.Where(e => e != expert)];
}
