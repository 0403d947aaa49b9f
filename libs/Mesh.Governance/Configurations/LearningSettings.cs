using Mesh.Governance.Acts;
using Mesh.Learning;

namespace Mesh.Governance.Configurations;

/// <summary>What people decided about learning from feedback.</summary>
public sealed record LearningSettings
{
    public const int MostPeriods = 64;
    public const int MostExpelled = 64;

    /// <summary>Null: as the routers have it.</summary>
    public LearningMethod? Method { get; init; }

    /// <summary>Feedback that was given in these times is kept and does not count; null: all of it counts.</summary>
    public IReadOnlyList<Period>? Ignored { get; init; }

    /// <summary>SHA-256 of the members' pooled sums, an artifact, in hex; they count in phase 3. Null: there are none.</summary>
    public string? Pool { get; init; }

    /// <summary>Members whose sums are subtracted from the pool, and who take part in no round; null: nobody.</summary>
    public IReadOnlyList<string>? Expelled { get; init; }

    internal bool IsEmpty => Equals(new());

    public bool Ignores(DateTimeOffset at) => Ignored?.Any(period => period.Holds(at)) ?? false;

    public bool HasExpelled(string member) => Expelled?.Contains(member) ?? false;

    public bool Equals(LearningSettings? other) => other is not null &&
        (Method, Pool) == (other.Method, other.Pool) && (Ignored ?? []).SequenceEqual(other.Ignored ?? []) && (Expelled ?? []).SequenceEqual(other.Expelled ?? []);

    public override int GetHashCode() => HashCode.Combine(Method, Pool);

    internal void Check(Faults faults)
    {
        faults.Unless(Method is null || Enum.IsDefined(Method.Value), "Unknown learning method.");
        faults.Unless(Pool is null || SignedAct.IsHash(Pool), "The shared model must be given as its SHA-256, 64 lowercase hex digits.");
        faults.Unless(Expelled is null or { Count: > 0 and <= MostExpelled }, $"The list of expelled members must have 1 to {MostExpelled} entries.");
        faults.Unless(Expelled?.All(Learning.Pooling.Pool.IsName) ?? true, $"The name of a member in training rounds must be {Learning.Pooling.Pool.NameRule}.");
        if (Ignored is null)
            return;
        faults.Unless(Ignored.Count is > 0 and <= MostPeriods, $"The list of ignored feedback must have 1 to {MostPeriods} periods. Merge some, or stop ignoring one.");
        faults.Unless(Ignored.All(period => period is { IsValid: true }), Period.Rule);
    }
}

/// <summary>Unix times in seconds; both ends are part of it.</summary>
public sealed record Period(long From, long Until)
{
    internal const string Rule = "A period must be between 1970 and 9999, and cannot end before it begins.";

    internal bool IsValid => From >= 0 && From <= Until && Until <= DateTimeOffset.MaxValue.ToUnixTimeSeconds();

    public bool Holds(DateTimeOffset at) => at.ToUnixTimeSeconds() is var second && second >= From && second <= Until;
}
