using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;

namespace Mesh.Runner;

/// <summary>Votes on how a replica runs. A loaded one only reports that it needs a reload: its router knows when no answer needs it.</summary>
public sealed partial class ModelRunner
{
    private IReadOnlyDictionary<ExpertId, ModelTuning?> _ofMachine = new Dictionary<ExpertId, ModelTuning?>();

    /// <summary>Sets every <see cref="HostedTuning.OfMachine"/>, also for replicas that come later.</summary>
    public void Tune(IReadOnlyDictionary<ExpertId, ModelTuning?> tunings)
    {
        lock (_gate)
        {
            _ofMachine = tunings;
            foreach (var expert in List())
                Retune(expert, expert.Tuning with { OfMachine = tunings.GetValueOrDefault(expert.Spec.Id) });
        }
    }

    /// <summary>To be called under the lock.</summary>
    private HostedExpert Retune(HostedExpert expert, HostedTuning tuning)
    {
        if (tuning == expert.Tuning)
            return expert;
        expert.Tuning = tuning;
        OnChanged();
        return tuning.IsApplied || expert.HoldsMemory ? expert
            : Replace(expert, expert.Spec, isWanted: expert is { IsWanted: true, State: ExpertState.Loading });
    }
}
