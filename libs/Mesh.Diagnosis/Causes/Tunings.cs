using Mesh.Contracts.Experts;
using Mesh.Diagnosis.Layouts;
using Mesh.Governance.Operations;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>The changes that several causes try.</summary>
internal static class Tunings
{
    private const int MaxTargets = 2;

    /// <summary>The machines on other computers that could take the model: those with a GPU for it first, then the emptiest.</summary>
    public static IEnumerable<LayoutMachine> Targets(MeshLayout layout, LayoutModel model)
    {
        var own = model.Replicas.Select(replica => layout.ComputerOf(replica.Machine)).ToHashSet();
        var used = layout.Models.Values.SelectMany(other => other.Replicas)
            .ToLookup(one => layout.ComputerOf(one.Machine), one => one.Card.MemoryBytes);
        return layout.Machines.Values
            .Where(machine => machine.TakesModels && !own.Contains(machine.Memory.Machine) && machine.Memory.BudgetBytes >= model.Card.MemoryBytes)
            .OrderByDescending(machine => (machine.Memory.GpuBytes >= model.Card.MemoryBytes,
                machine.Memory.BudgetBytes - used[machine.Memory.Machine].Sum()))
            .ThenBy(machine => machine.Name, StringComparer.Ordinal).DistinctBy(machine => machine.Memory.Machine);
    }

    /// <summary>The model leaves a computer, for its other replicas or for another machine.</summary>
    public static IEnumerable<Candidate> Moves(MeshLayout layout, LayoutModel model, string computer, IReadOnlySet<string> taken)
    {
        var others = model.Replicas.Select(replica => replica.Machine).Where(machine => layout.ComputerOf(machine) != computer).ToList();
        if (!model.IsMovable || others.Count == model.Replicas.Count || !others.TrueForAll(name => layout.Machines[name].TakesModels))
            yield break;
        if (others.Count > 0)
            yield return Place(model, others, $"Run {Quoted(model.Name)} only on {Listed(others.Select(Quoted))}.");
        foreach (var target in Targets(layout, model).Where(machine => !taken.Contains(machine.Name)).Take(MaxTargets))
            yield return Place(model, [.. others, target.Name], $"Move {Quoted(model.Name)} to {Quoted(target.Name)}.");
    }

    public static Candidate Place(LayoutModel model, IReadOnlyList<string> machines, string text) =>
        new(new TuneModels([new(model.Spec.Id) { Machines = machines }]), text);

    public static IEnumerable<Candidate> SmallCaches(IEnumerable<LayoutModel> models)
    {
        if (models.Where(model => model is { TakesTuning: true, Card.SmallCacheSaving: > 0 }).ToList() is { Count: > 0 } able)
            yield return new(
                new TuneModels([.. able.Select(model => new ModelTuning(model.Spec.Id) { CacheType = "q8_0" })]),
                $"Give {Listed(able.Select(model => Quoted(model.Name)))} a q8_0 cache. It takes about half the room, and changes answers slightly.");
    }
}
