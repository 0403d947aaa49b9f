using Mesh.Learning;

namespace Mesh.Governance.Configurations;

/// <summary>What people decided about learning from feedback.</summary>
public sealed record LearningSettings
{
    /// <summary>Null: as the routers have it.</summary>
    public LearningMethod? Method { get; init; }

    /// <summary>Feedback that was given in these times is kept and does not count; null: all of it counts.</summary>
    public IReadOnlyList<Period>? Ignored { get; init; }

    /// <summary>SHA-256 of the members' pooled sums, an artifact, in hex; they count in phase 3. Null: there are none.</summary>
    public string? Pool { get; init; }

    public bool Ignores(DateTimeOffset at) => Ignored?.Any(period => period.Holds(at)) ?? false;

    public bool Equals(LearningSettings? other) => other is not null && (Method, Pool) == (other.Method, other.Pool) && (Ignored ?? []).SequenceEqual(other.Ignored ?? []);

    public override int GetHashCode() => HashCode.Combine(Method, Pool);
}

/// <summary>Unix times in seconds; both ends are part of it.</summary>
public sealed record Period(long From, long Until)
{
    public bool Holds(DateTimeOffset at) => at.ToUnixTimeSeconds() is var second && second >= From && second <= Until;
}
