using System.Collections.Immutable;
using Mesh.Contracts.Experts;

namespace Mesh.Features.Status;

/// <summary>What is needed of every machine to search, sort and count. Only those of one page become a <see cref="MachineView"/>.</summary>
public sealed class MachineRow(string name, bool isJoined, bool isOwn)
{
    /// <summary>The most available first. A machine has the first one that any of its models has.</summary>
    public static readonly ImmutableArray<string> States =
        ["ready", "canary", "loading", "unloaded", "halted", "draining", "resting", "away", "unreachable", "quarantined", "offline", "refused", "unknown"];

    private readonly List<ReplicaRow> _replicas = [];
    private int _state = States.Length - 1;
    private bool _isAway;

    public string Name => name;
    public string Id => $"{Kind}:{name}";
    public string HostName => Profile?.HostName ?? name;

    /// <summary>Its own name, and those of the other workers that it stands for.</summary>
    public List<string> Names { get; } = [name];

    public bool IsJoined => isJoined;
    public bool IsServer { get; init; }
    public string Kind => IsServer ? "server" : isJoined ? "joined" : "worker";
    public string Trust => isOwn ? "own" : "untrusted";
    public IReadOnlyList<ReplicaRow> Replicas => _replicas;
    public Computer? Computer { get => Profile?.Computer ?? field; private set; }
    public ExpertSpeed? Fastest { get; private set; }
    public int Sessions { get; private set; }
    public long Tokens { get; private set; }
    public List<MachineStageView> Stages { get; } = [];
    public bool HostsOnlyStages { get; private set; }

    /// <summary>Null for a joined machine, and for a worker that does not announce itself.</summary>
    public WorkerProfile? Profile { get; init; }

    /// <inheritdoc cref="ExpertStatus.Rest"/>
    public string? Rest { get; private set; }

    public string State => (States[_state], Profile) switch
    {
        _ when Rest is not null => "resting",
        (("ready" or "canary" or "loading") and var state, _) => state,
        (_, { Hardware: null }) => "away",
        (_, not null) when _replicas.Count == 0 => "ready",
        var (state, _) => _isAway ? "away" : state,
    };

    /// <summary>Workers first, and m2 before m10.</summary>
    public static int ByName(MachineRow one, MachineRow other, bool byHost)
    {
        if (one.IsJoined != other.IsJoined)
            return one.IsJoined ? 1 : -1;
        var (a, b) = byHost && one.HostName != other.HostName ? (one.HostName, other.HostName) : (one.Name, other.Name);
        var order = Stem(a).SequenceCompareTo(Stem(b));
        return order != 0 ? order : a.Length != b.Length ? a.Length - b.Length : string.CompareOrdinal(a, b);

        static ReadOnlySpan<char> Stem(string name) => name.AsSpan().TrimEnd("0123456789");
    }

    public void Add(ReplicaRow replica)
    {
        if (replica.Status.HostsOnlyStages)
            HostsOnlyStages = true;
        else if (replica.State != "connected")
            _replicas.Add(replica);
        Rank(replica is { Status.HostsOnlyStages: true, State: "refused" } or { State: "connected" } ? "ready" : replica.State);
        _isAway |= replica.Status.IsAway;
        Rest ??= replica.Status.Rest;
        Computer ??= replica.Status.Computer;
        if (replica.Speed?.TokensPerSecond > (Fastest?.TokensPerSecond ?? 0))
            Fastest = replica.Speed;
        (Sessions, Tokens) = (Sessions + replica.Sessions, Tokens + replica.Tokens);
    }

    /// <summary>A chain may still name a machine that it has lost.</summary>
    public void AddStage(MachineStageView stage)
    {
        Stages.Add(stage);
        if (!_isAway)
            Rank(stage.State);
    }

    private void Rank(string state) => _state = States.IndexOf(state) is >= 0 and var rank ? Math.Min(_state, rank) : _state;
}

/// <param name="State">As <see cref="ExpertView.State"/>.</param>
public sealed record ReplicaRow(ExpertStatus Status, string State, int Sessions, long Tokens)
{
    /// <summary>Null while it is not loaded.</summary>
    public ExpertSpeed? Speed => Status is not { State: ExpertState.Ready, IsAway: false, Model: { } card } ? null
        : Status.Speed ?? new(card.TokensPerSecond, card.PromptTokensPerSecond, card.Threads);
}
