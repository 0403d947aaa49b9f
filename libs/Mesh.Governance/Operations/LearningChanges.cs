using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Operations on what the mesh learns from feedback.</summary>
internal static class LearningChanges
{
    /// <summary>Feedback that is ignored is ignored in the sessions of a canary too.</summary>
    public static MeshConfiguration Apply(Operation operation, MeshConfiguration before) => before with
    {
        Routing = Apply(operation, before.Routing),
        Canary = operation is IgnoreFeedback && before.Canary is { } canary ? canary with { Routing = Apply(operation, canary.Routing) } : before.Canary,
    };

    /// <summary>Settings that say nothing are left out, so that one configuration has one form.</summary>
    private static RoutingSettings Apply(Operation operation, RoutingSettings before)
    {
        var after = Apply(operation, before.Learning ?? new());
        return before with { Learning = after.IsEmpty ? null : after };
    }

    private static LearningSettings Apply(Operation operation, LearningSettings before) => operation switch
    {
        SetLearning(var method) => before with { Method = method },
        IgnoreFeedback(var from, var until) => before with { Ignored = With(before.Ignored ?? [], Checked(from, until)) },
        CountFeedback(var from, var until) => before with { Ignored = Without(before.Ignored ?? [], Checked(from, until)) },
        _ => throw new ArgumentException($"{operation.GetType().Name} is no operation on learning.", nameof(operation)),
    };

    private static Period Checked(long from, long until)
    {
        var period = new Period(from, until);
        Change.Require(period.IsValid, Period.Rule);
        return period;
    }

    /// <summary>Periods that overlap or touch become one.</summary>
    private static Period[] With(IReadOnlyList<Period> periods, Period added)
    {
        var joined = periods.Where(p => p.From <= added.Until + 1 && added.From <= p.Until + 1).Append(added).ToArray();
        return [.. periods.Except(joined).Append(new(joined.Min(p => p.From), joined.Max(p => p.Until))).OrderBy(p => p.From)];
    }

    private static Period[]? Without(IReadOnlyList<Period> periods, Period removed)
    {
        var rest = periods.SelectMany(p => new[] { p with { Until = Math.Min(p.Until, removed.From - 1) }, p with { From = Math.Max(p.From, removed.Until + 1) } });
        return rest.Where(p => p.From <= p.Until).ToArray() is { Length: > 0 } left ? left : null;
    }
}
