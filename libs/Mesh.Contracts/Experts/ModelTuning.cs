using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>How people have voted to run an expert. It goes over the catalogue and the machines' settings. Null decides nothing.</summary>
public sealed record ModelTuning(ExpertId Expert)
{
    public const int MaxKeepAliveSeconds = 366 * 86_400, MinContextLength = 16, MaxContextLength = 1 << 24, MaxMachines = 16;

    /// <summary>-1: until memory is short. A request's own value still comes first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? KeepAliveSeconds { get; init; }

    /// <inheritdoc cref="ExpertSpec.ContextLength"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ContextLength { get; init; }

    /// <summary><c>f16</c> or <c>q8_0</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CacheType { get; init; }

    /// <summary>The names of the workers and own machines that run it. Others do so only while none of these can.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Machines { get; init; }

    /// <summary>It names no setting.</summary>
    [JsonIgnore]
    public bool IsEmpty => this is { KeepAliveSeconds: null, ContextLength: null, CacheType: null, Machines: null };

    [JsonIgnore]
    public TimeSpan? KeepAlive =>
        KeepAliveSeconds is not { } seconds ? null : seconds < 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(seconds);

    /// <summary>Whether a model that was loaded with one need not be reloaded for the other.</summary>
    public static bool LoadAlike(ModelTuning? one, ModelTuning? other) =>
        (one?.ContextLength, one?.CacheType) == (other?.ContextLength, other?.CacheType);

    /// <summary>Whether it is one of <see cref="Machines"/>.</summary>
    public bool Names(string? machine) => Machines?.Contains(machine) == true;

    /// <summary>The specification as it runs.</summary>
    public ExpertSpec Over(ExpertSpec spec) =>
        spec with { Tuning = this, KeepAlive = KeepAlive ?? spec.KeepAlive, ContextLength = ContextLength ?? spec.ContextLength };

    public bool Equals(ModelTuning? other) => other is not null && (Machines ?? []).SequenceEqual(other.Machines ?? [])
        && (Expert, KeepAliveSeconds, ContextLength, CacheType) == (other.Expert, other.KeepAliveSeconds, other.ContextLength, other.CacheType);

    public override int GetHashCode() => HashCode.Combine(Expert, KeepAliveSeconds, ContextLength, CacheType);
}
