namespace Mesh.Ensemble.Experts;

/// <summary>How far an expert is believed. Whoever audits it changes it while sessions read it. Safe for concurrent use.</summary>
public sealed class ExpertStanding
{
    private float _proven;

    /// <summary>It runs on a machine of one's own: what it says of itself is taken as it is.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Of the audits that a new expert has to pass, the share that it has passed, 0 to 1.</summary>
    public float Proven
    {
        get => IsOwn ? 1 : Volatile.Read(ref _proven);
        set => Volatile.Write(ref _proven, Math.Clamp(value, 0, 1));
    }

    /// <summary>The most weight that it may have beside experts that have proven more, 0 to 1. It is a cap and no discount: a specialist that nobody knows yet is heard.</summary>
    public float MostWeight => MostWeightAt(Proven);

    internal static float MostWeightAt(float proven) => 0.25f + 0.75f * proven;
}
