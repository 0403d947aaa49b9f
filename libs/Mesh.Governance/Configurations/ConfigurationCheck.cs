using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Phases;
using Mesh.Governance.Tiers;
using Mesh.Learning.Pooling;
using Mesh.Ledger.Signing;
using Mesh.Platform.Catalog;
using Mesh.Platform.Keys;

namespace Mesh.Governance.Configurations;

/// <summary>What every configuration keeps to, the first one and each that follows.</summary>
public static class ConfigurationCheck
{
    /// <summary>Of its JSON without the machines: an entry of the ledger has 64 KiB, and its canary has the routing once more.</summary>
    public const int MostBytes = 56 * 1024;

    /// <summary>Every one signs below a checkpoint, and the log does.</summary>
    public const int MostNodes = SignedNote.MostSignatures - 1;

    public const int MostMachines = 8192;

    public const int MaxFleets = 32;

    internal const string SharedKey = "Two members, nodes, fleets or machines have the same key.";
    private const int MaxExtensions = 64;
    private const double MostSeconds = 90 * 86_400.0;

    /// <summary>Everything that is wrong with it, as sentences; empty when all is well.</summary>
    public static IReadOnlyList<string> Faults(MeshConfiguration configuration)
    {
        if (HasHoles(configuration))
            return ["An element of a list is null, or an expert has no list of adapters."];
        var faults = new Faults();
        faults.Unless(IsName(configuration.Mesh), $"The mesh's name must be {NameRule}");
        faults.Unless(configuration.Version >= 1, "Versions start at 1.");
        CheckMembers(faults, configuration.Members);
        CheckNodes(faults, configuration.Nodes);
        CheckMachines(faults, configuration);
        CheckFleets(faults, configuration);
        if (faults.Count == 0)
            faults.Unless(HasOwnKeys(configuration), SharedKey);
        CheckPolicy(faults, configuration.Policy);
        faults.Unless(configuration.Policy.WitnessLiars == 0 || (configuration.Policy.WitnessLiars > 0 && configuration.Policy.WitnessLiars <= configuration.Nodes.Count - 2),
            $"witness_liars is {configuration.Policy.WitnessLiars}; it must be from 0 to the number of nodes ({configuration.Nodes.Count}) minus 2.");
        if (configuration.Security is { } security)
            CheckSecurity(faults, security);
        if (configuration.Labels is { } labels)
            LegacyForm.Check(faults, labels, isTyped: configuration.Voted is not null);
        configuration.Voted?.Check(faults);
        faults.Unless(configuration.Extensions is not { } extensions || (extensions.Count is > 0 and <= MaxExtensions && extensions.Keys.All(IsName)),
            $"The section 'extensions' must have 1 to {MaxExtensions} entries. A name must be {NameRule}");
        CheckRouting(faults, configuration.Routing);
        CheckPools(faults, configuration);
        if (configuration.Canary is { } canary)
        {
            CheckRouting(faults, canary.Routing);
            faults.Unless(canary.Share is > 0 and <= 1 && SignedAct.IsHash(canary.Proposal), "A canary must have a share above 0 and at most 1, and the hash of its proposal.");
        }
        if (faults.Count == 0)
            faults.Unless(Bytes(configuration) + JsonSerializer.SerializeToUtf8Bytes(configuration.Routing, GovernanceJson.Default.RoutingSettings).Length <= MostBytes,
                $"The configuration is too large. The limit is {MostBytes} bytes of JSON, with the routing counted twice.");
        return faults;
    }

    /// <summary>Settings of the token loop: those that people govern, in the ranges that the routers have.</summary>
    public static IReadOnlyList<string> Faults(EnsembleSettings settings) =>
        [.. settings.Named.Where(s => s.Scope != SettingScope.Governed).Select(s => $"{s.Name} is not governed; set it in the router's own settings."), .. settings.Faults()];

    /// <summary>What a reader of JSON lets through.</summary>
    private static bool HasHoles(MeshConfiguration configuration)
    {
        var admitted = configuration.Routing.Experts.Admitted.Concat(configuration.Canary?.Routing.Experts.Admitted ?? []);
        return configuration.Pools?.Values.Contains(null) == true || configuration.Voted is { HasHoles: true }
            || configuration.Security is { } security && (security.RevokedKeys.Contains(null) || security.RateLimits.Any(l => l?.Name is null))
            || configuration.Labels?.Promotions.Any(p => p?.Hash is null || p.Purpose is null) == true
            || Unchecked(configuration).Any(m => m?.Experts is null) || configuration.Fleets?.Any(f => f?.Keys is null || f.Keys.Contains(null)) == true
            || configuration.Members.Contains(null) || configuration.Nodes.Contains(null) || admitted.Any(e => e?.Adapters is null || e.Adapters.Contains(null));
    }

    internal const string PoolRule = "A pool must be given as the hash of its family, 64 lowercase hex digits. GET /mesh/status lists the pools.";

    internal const string NameRule = "1 to 64 letters, digits, '.', '_', '@' or '-', starting with a letter or digit.";

    /// <summary>Names of members are parts of entries' ids and look like one thing only, so they are plain.</summary>
    internal static bool IsName(string name) =>
        name.Length is > 0 and <= 64 && char.IsAsciiLetterOrDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '@' or '-');

    private static void CheckMembers(Faults faults, IReadOnlyList<Member> members)
    {
        faults.Unless(members.Count > 0, "A mesh must have at least one member.");
        faults.Unless(members.Select(m => m.Name.ToLowerInvariant()).Distinct().Count() == members.Count, "Two members have the same name, ignoring case.");
        foreach (var member in members)
        {
            faults.Unless(IsName(member.Name), $"A member's name must be {NameRule}");
            faults.Unless(IsKey(() => member.Verifier, member.Name, KeyKind.Note), $"The key of '{member.Name}' must be a note verifier key with that name.");
            faults.Unless(member.Roles.Distinct().Count() == member.Roles.Count, $"'{member.Name}' has a role twice.");
            if (Member.Conflict(member.Roles) is { } conflict)
                faults.Unless(false, $"'{member.Name}' cannot be both {conflict.Item1.ToString().ToLowerInvariant()} and {conflict.Item2.ToString().ToLowerInvariant()}: "
                    + "a member who signs artifacts cannot also decide on their use.");
        }
    }

    private static void CheckNodes(Faults faults, IReadOnlyList<MeshNode> nodes)
    {
        faults.Unless(nodes.Count <= MostNodes, $"A mesh can have at most {MostNodes} nodes, not {nodes.Count}: a checkpoint has no room for more cosignatures.");
        faults.Unless(nodes.Select(n => n.Name).Distinct().Count() == nodes.Count, "Two nodes have the same name.");
        foreach (var node in nodes)
        {
            faults.Unless(IsName(node.Name), $"A node's name must be {NameRule}");
            faults.Unless(IsKey(() => node.Verifier, node.Name, KeyKind.Cosignature), $"The key of the node '{node.Name}' must be a cosignature verifier key with that name.");
            faults.Unless(node.Url is null || (node.Url.Length <= 512 && Uri.TryCreate(node.Url, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"),
                $"The address of the node '{node.Name}' is not an HTTP URL.");
            faults.Unless(node.LearningMember is null || (node.Kind == NodeKind.Router && Pool.IsName(node.LearningMember)),
                $"Only a router can represent a member in training rounds, and the member's name must be {Pool.NameRule}.");
        }
    }

    private static void CheckMachines(Faults faults, MeshConfiguration configuration)
    {
        if (configuration.Machines is not { Count: var count })
            return;
        faults.Unless(count is > 0 and <= MostMachines, $"The section 'machines' must have 1 to {MostMachines} entries, not {count}.");
        var machines = Unchecked(configuration);
        faults.Unless(machines.DistinctBy(m => m.Name).Count() == machines.Count && configuration.Nodes.All(n => configuration.FindMachine(n.Name) is null),
            "Two machines, or a machine and a node, have the same name.");
        foreach (var machine in machines)
        {
            faults.Unless(Machine.IsName(machine.Name), $"A machine's name must be {Machine.NameRule}");
            faults.Unless(IsKey(() => machine.Verifier, machine.Name, KeyKind.Note), $"The key of the machine '{machine.Name}' must be a note verifier key with that name.");
            faults.Unless(machine.Experts.Count is > 0 and <= Machine.MostExperts && machine.Experts.Distinct().Count() == machine.Experts.Count && machine.Experts.All(e => Machine.IsOf(machine.Name, e)),
                $"The machine '{machine.Name}' must have 1 to {Machine.MostExperts} distinct experts whose names begin with its own.");
        }
    }

    private static void CheckFleets(Faults faults, MeshConfiguration configuration)
    {
        var fleets = configuration.Fleets ?? [];
        faults.Unless(fleets.Count <= MaxFleets, $"A mesh can have at most {MaxFleets} fleets, not {fleets.Count}.");
        foreach (var fleet in fleets)
        {
            var name = fleet.Name;
            faults.Unless(Machine.IsName(name), $"A fleet's name must be {Machine.NameRule}");
            faults.Unless(configuration.FindMachine(name) is null && configuration.Nodes.All(n => n.Name != name)
                && ReferenceEquals(configuration.FindFleet(name), fleet), $"Another fleet, a node or a machine has the name '{name}'.");
            faults.Unless(fleet.Role is NodeKind.Router or NodeKind.Worker, $"The role of the fleet '{name}' must be router or worker.");
            faults.Unless(fleet.Keys.Count is > 0 and <= Fleet.MaxKeys, $"The fleet '{name}' must have one key, or two while a key is replaced.");
            faults.Unless(fleet.Keys.All(key => IsKey(() => VerifierKey.Parse(key), name, KeyKind.Note)),
                $"Each key of the fleet '{name}' must be a note verifier key with that name.");
            faults.Unless(fleet.Format >= DataFormat.Fleets, $"The format of the fleet '{name}' must be at least {DataFormat.Fleets}.");
        }
    }

    /// <summary>The machines of a roster were checked one by one as they joined.</summary>
    private static IReadOnlyList<Machine> Unchecked(MeshConfiguration configuration) => configuration.Machines is null or MachineRoster ? [] : configuration.Machines;

    private static bool HasOwnKeys(MeshConfiguration configuration)
    {
        VerifierKey[] keys =
        [
            .. configuration.Members.Select(m => m.Verifier), .. configuration.Nodes.Select(n => n.Verifier),
            .. (configuration.Fleets ?? []).SelectMany(f => f.Verifiers), .. Unchecked(configuration).Select(m => m.Verifier),
        ];
        return keys.DistinctBy(key => Convert.ToHexString(key.PublicKeyBytes)).Count() == keys.Length
            && !(configuration.Machines is MachineRoster roster && keys.Any(key => roster.HasKey(key.As(KeyKind.Note).Text)));
    }

    private static void CheckPolicy(Faults faults, TierPolicy policy)
    {
        faults.Unless(policy.MinorApprovals is >= 1 and <= 1000, "minor_approvals must be 1 to 1000.");
        faults.Unless(policy.MajorReviewSeconds is >= 0 and <= MostSeconds, "major_review_seconds must be 0 to 90 days.");
        faults.Unless(policy.CanaryShare is > 0 and <= 1, "canary_share must be above 0 and at most 1.");
        faults.Unless(policy.CanarySessions is >= 1 and <= 1_000_000, "canary_sessions must be 1 to 1000000.");
        faults.Unless(policy.CanarySeconds is > 0 and <= MostSeconds, "canary_seconds must be above 0 and at most 90 days.");
        faults.Unless(policy.PhaseThresholds.Count == PhaseTable.Last && policy.PhaseThresholds[0] >= 1 && policy.PhaseThresholds.Zip(policy.PhaseThresholds.Skip(1)).All(p => p.First <= p.Second),
            $"phase_thresholds must be {PhaseTable.Last} numbers of at least 1 that do not decrease.");
    }

    private static void CheckSecurity(Faults faults, SecuritySettings security)
    {
        var limited = security.RateLimits.Select(l => l.Name).ToArray();
        faults.Unless(!security.IsEmpty, "The section 'security' cannot be empty; leave it out instead.");
        faults.Unless(security.RevokedKeys.Count <= SecuritySettings.MostKeys && limited.Length <= SecuritySettings.MostKeys,
            $"At most {SecuritySettings.MostKeys} API keys can be revoked, and as many can have their own rate limit.");
        faults.Unless(security.RevokedKeys.Distinct().Count() == security.RevokedKeys.Count && limited.Distinct().Count() == limited.Length,
            "An API key is listed twice as revoked or as rate limited.");
        faults.Unless(security.RevokedKeys.Concat(limited).All(ApiKeyFile.IsName), "The name of an API key must be 1 to 64 letters, digits, '.', '_', '-' or '@'.");
        faults.Unless(security.RateLimits.Select(l => l.PerMinute).Append(security.RateLimit
            ?? 1).All(n => n is >= 1 and <= SecuritySettings.MostPerMinute), $"A rate limit must be 1 to {SecuritySettings.MostPerMinute} requests per minute.");
    }

    private static void CheckPools(Faults faults, MeshConfiguration configuration)
    {
        faults.Unless(configuration.Pools is null or { Count: > 0 and <= PoolSettings.MostPools }, $"The section 'pools' must have 1 to {PoolSettings.MostPools} entries.");
        var pools = configuration.Pools?.Select(pool => new TriedPool(pool.Key, pool.Value)) ?? [];
        foreach (var (family, settings) in pools.Append(configuration.Canary?.Pool).OfType<TriedPool>())
        {
            faults.Unless(SignedAct.IsHash(family), PoolRule);
            settings.Check(faults);
            CheckRouting(faults, settings.With(new()));
        }
    }

    private static void CheckRouting(Faults faults, RoutingSettings routing)
    {
        faults.AddRange(Faults(routing.Ensemble));
        faults.Unless(routing.Gate is null || SignedAct.IsHash(routing.Gate), "The gate must be given as its SHA-256, 64 lowercase hex digits.");
        faults.Unless(routing.Phase is null or (>= 0 and <= PhaseTable.Last), $"phase is {routing.Phase}; it must be 0 to {PhaseTable.Last}.");
        routing.Learning?.Check(faults);
        foreach (var spec in routing.Experts.Admitted)
            CheckExpert(faults, spec, routing.Experts.Replicas?.FirstOrDefault(count => count?.Id == spec.Id)?.Count ?? spec.Replicas);
        foreach (var model in routing.Experts.Named ?? [])
            faults.Unless(model is { IsWellFormed: true } && (model.Adapters ?? []).All(one => IsPath(one.Path) && SignedAct.IsHash(one.Sha256 ?? "")),
                $"The model '{model?.Name}' is not valid, or has an adapter without an absolute path and a SHA-256.");
        foreach (var count in routing.Experts.Replicas ?? [])
            faults.Unless(count?.Count is >= 1 and <= ExpertSpec.MaxReplicas, $"The replicas of '{count?.Id}' must be 1 to {ExpertSpec.MaxReplicas}, not {count?.Count}.");
        faults.Unless(routing.Experts.Replicas is not { } counts || counts.DistinctBy(count => count?.Id).Count() == counts.Count, "An expert has two numbers of replicas.");
        foreach (var given in routing.Experts.Examples ?? [])
            faults.Unless(ExampleQuestions.TryCreate(given?.Questions ?? [""], out _, out var fault), $"The list of examples of '{given?.Id}' {fault}");
        faults.Unless(routing.Experts.Examples is not { } lists || lists.DistinctBy(given => given?.Id).Count() == lists.Count, "An expert has two lists of examples.");
    }

    private static void CheckExpert(Faults faults, ExpertSpec spec, int replicas)
    {
        faults.Unless(IsPath(spec.ModelPath) || IsHubFile(spec.ModelPath) || ServerAddress.Is(spec.ModelPath),
            $"The model of '{spec.Id}' must be an absolute path or hf:OWNER/REPO/FILE.gguf. Another server is server:URL.");
        var ofServer = ServerAddress.FaultOf(spec with { Replicas = replicas }, isAtRunTime: true);
        faults.Unless(ofServer is null, $"'{spec.Id}' is not valid. {ofServer}");
        faults.Unless(spec.DraftModelPath is not { } draft || IsPath(draft) || IsHubFile(draft),
            $"The draft model of '{spec.Id}' must be an absolute path or hf:OWNER/REPO/FILE.gguf.");
        faults.Unless(spec.ProjectorPath is not { Length: > 0 } projector || IsPath(projector) || IsHubFile(projector),
            $"The projector of '{spec.Id}' must be an absolute path or hf:OWNER/REPO/FILE.gguf.");
        faults.Unless(spec.Stages is null or (>= 1 and <= Chain.MaxStages), $"The stages of '{spec.Id}' must be 1 to {Chain.MaxStages}.");
        var conflict = SplitSetting.ConflictOf(spec with { Replicas = replicas });
        faults.Unless(conflict is null, $"'{spec.Id}' asks for a split, but {conflict}");
        faults.Unless(spec.Tuning is null, $"'{spec.Id}' cannot be admitted with a tuning. Propose tune_models for that.");
        faults.Unless(spec.StagedVersion is null, $"'{spec.Id}' cannot be admitted with a staged version. Name that version as its model.");
        faults.Unless(spec.Threads is null or (>= 1 and <= 1024), $"The threads of '{spec.Id}' must be 1 to 1024.");
        faults.Unless(spec.GpuLayers is >= -1 and <= 10_000, $"The GPU layers of '{spec.Id}' must be -1 (all) to 10000.");
        faults.Unless(spec.ContextLength is null or (>= 1 and <= 16_777_216), $"The context length of '{spec.Id}' must be 1 to 16777216.");
        faults.Unless(spec.Description is null or { Length: <= 500 }, $"The description of '{spec.Id}' can have at most 500 characters.");
        faults.Unless(spec.Adapters.Count <= 16 && spec.Adapters.All(a => IsPath(a.Path) && float.IsFinite(a.Scale)),
            $"'{spec.Id}' can have at most 16 adapters, each with an absolute path and a finite scale.");
        faults.Unless(spec.Adapters.All(a => a.Sha256 is null || SignedAct.IsHash(a.Sha256)), $"The SHA-256 of an adapter of '{spec.Id}' must be 64 lowercase hex digits.");
    }

    /// <summary>A name without its file could mean another one on each machine.</summary>
    private static bool IsHubFile(string name) =>
        name.Length <= 1024 && ModelName.IsOfHub(name) && name.Count(c => c == '/') >= 2 && name.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase);

    /// <summary>Absolute on Unix or Windows, whichever this is: a ledger says the same on every machine.</summary>
    private static bool IsPath(string path) => path.Length is > 1 and <= 1024 && (path[0] is '/' or '\\' || (char.IsAsciiLetter(path[0]) && path[1] == ':'));

    private static bool IsKey(Func<VerifierKey> key, string name, KeyKind kind)
    {
        try
        {
            return key() is var read && read.Name == name && read.Kind == kind;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static int Bytes(MeshConfiguration configuration) =>
        JsonSerializer.SerializeToUtf8Bytes(configuration.WithoutMachines(), GovernanceJson.Default.MeshConfiguration).Length;
}

/// <summary>A list of sentences.</summary>
internal sealed class Faults : List<string>
{
    public void Unless(bool holds, string fault)
    {
        if (!holds)
            Add(fault);
    }
}
