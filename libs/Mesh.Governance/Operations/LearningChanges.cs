using Mesh.Governance.Configurations;
using Mesh.Governance.Phases;

namespace Mesh.Governance.Operations;

/// <summary>Operations on what the mesh learns from feedback.</summary>
internal static class LearningChanges
{
    private const int MostWhy = 2000;

    /// <summary>Ignored feedback and expelled members do not count in the sessions of a canary either.</summary>
    public static MeshConfiguration Apply(Operation operation, MeshConfiguration before)
    {
        Check(operation, before.Routing);
        return before with
        {
            Routing = Apply(operation, before.Routing),
            Canary = operation is IgnoreFeedback or ExpelFromPool && before.Canary is { } canary ? canary with { Routing = Apply(operation, canary.Routing) } : before.Canary,
        };
    }

    public static void RequirePooling(RoutingSettings routing) =>
        Change.Require(routing.Phase == PhaseTable.Pooling, $"Training rounds require phase {PhaseTable.Pooling}, and the mesh is not in it.");

    /// <summary>An expulsion makes the mesh safer, so it outlasts a halt, as a quarantine does.</summary>
    public static RoutingSettings KeepExpelled(RoutingSettings routing, RoutingSettings now) =>
        (now.Learning?.Expelled ?? []).Aggregate(routing, (kept, member) => Apply(new ExpelFromPool(member, ""), kept));

    private static void Check(Operation operation, RoutingSettings before)
    {
        switch (operation)
        {
            case SetPool(var hash, not null):
                Change.Require(hash is not null, "A training round must name its shared model.");
                RequirePooling(before);
                break;
            case ExpelFromPool(var member, var why):
                Change.Require(why.Length is > 0 and <= MostWhy, $"The reason for expelling a member must have 1 to {MostWhy} characters.");
                Change.Require(before.Learning?.HasExpelled(member) != true, $"'{member}' is already expelled.");
                break;
            case ReadmitToPool(var member):
                Change.Require(before.Learning?.HasExpelled(member) == true, $"'{member}' is not expelled.");
                break;
        }
    }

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
        SetPool(var hash, _) => before with { Pool = hash },
        ExpelFromPool(var member, _) => before with { Expelled = [.. (before.Expelled ?? []).Union([member])] },
        ReadmitToPool(var member) => before with { Expelled = before.Expelled?.Except([member]).ToArray() is { Length: > 0 } rest ? rest : null },
        _ => throw new ArgumentException($"{operation.GetType().Name} is not an operation on learning.", nameof(operation)),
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
