using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

public enum ThingKind { Model, Ensemble, Machine, Pool, ApiKey, Memory, ToolServer, User }

/// <summary>Something that an operation names, and of which only a router knows whether it exists.</summary>
public sealed record NamedThing(ThingKind Kind, string Name)
{
    /// <summary>A router takes a <see cref="Acts.CheckRequest"/> there. Its answer says what does not exist, or is empty.</summary>
    public const string Path = "chorus/names";

    /// <summary>
    /// Without what the configuration itself knows, such as the models of a machine that is away.
    /// An operation that takes a vote back names nothing, because the thing may have gone since.
    /// </summary>
    public static IEnumerable<NamedThing> In(Operation operation, MeshConfiguration now) => operation switch
    {
        QuarantineExpert o => Models([o.Expert], now),
        RemoveExpert o => Models([o.Expert], now),
        SetReplicas o => Models([o.Expert], now),
        SetExamples o => Models([o.Expert], now),
        CreateModel o => Models([o.Model.Expert], now),
        SetVoters { Experts.Count: > 0 } o => [.. Of(ThingKind.Ensemble, [o.Ensemble]), .. Models(o.Experts, now)],
        TuneModels o =>
        [
            .. Models(o.Models.Where(model => !model.IsEmpty).Select(model => model.Expert), now),
            .. Of(ThingKind.Machine, o.Models.SelectMany(model => model.Machines ?? []).Where(name => now.FindMachine(name) is null)),
        ],
        PoolOperation { Pool: { } pool } when now.Pools?.ContainsKey(pool) != true => Of(ThingKind.Pool, [pool]),
        RevokeApiKey o => Of(ThingKind.ApiKey, [o.Key]),
        SetRateLimit { PerMinute: > 0 } o => Of(ThingKind.ApiKey, [o.Key]),
        ShareMemories o => Of(ThingKind.Memory, o.Hashes),
        GrantTools o => [.. Of(ThingKind.ToolServer, [o.Server]), .. Of(ThingKind.User, o.Users.Except([ToolGrants.Everybody]))],
        _ => [],
    };

    private static IEnumerable<NamedThing> Models(IEnumerable<ExpertId> ids, MeshConfiguration now) => Of(ThingKind.Model, ids
        .Except((now.Canary?.Routing.Experts.Admitted ?? []).Concat(now.Routing.Experts.Admitted).Select(spec => spec.Id))
        .Except((now.Machines ?? []).SelectMany(machine => machine.Experts)).Select(id => id.Value));

    private static IEnumerable<NamedThing> Of(ThingKind kind, IEnumerable<string?> names) =>
        names.OfType<string>().Select(name => new NamedThing(kind, name));
}
