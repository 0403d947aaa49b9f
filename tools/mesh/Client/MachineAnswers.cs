namespace Mesh.Tool.Client;

internal sealed record MachineAnswer(string Name, bool Own, IReadOnlyList<string> Experts, IReadOnlyList<string> Gateways);

/// <param name="Expires">Unix seconds.</param>
internal sealed record InvitedAnswer(string Machine, string Member, long Expires, bool Own, bool Used);

internal sealed record GatewayAnswer(string Name, string Address);

internal sealed record MachinesAnswer(
    IReadOnlyList<MachineAnswer> Machines, IReadOnlyList<InvitedAnswer> Invitations, IReadOnlyList<GatewayAnswer> Gateways, string Authority,
    IReadOnlyList<string>? Upgrade = null);

/// <summary>A page of <c>GET /mesh/machines</c>.</summary>
internal sealed record MachinePageAnswer(IReadOnlyList<MachineFacts> Machines, int Total, bool Governed);

/// <param name="Kind">worker or joined.</param>
internal sealed record MachineFacts(
    string Name, string Kind, string State, string Trust, HardwareAnswer? Hardware, IReadOnlyList<MachineModelAnswer> Models, int ModelCount, float? TokensPerSecond, int Sessions,
    double Share, IReadOnlyList<MachineStageAnswer>? Stages = null, bool HostsOnlyStages = false, MachineUsage? Gave = null, MachineUsage? Took = null,
    string? Rest = null, string? HostName = null);

internal sealed record MachineUsage(long Requests, long Tokens);

internal sealed record HardwareAnswer(string? Cpu, int Cores, long MemoryBytes, IReadOnlyList<GpuAnswer> Gpus);

internal sealed record GpuAnswer(string Name, long MemoryBytes);

internal sealed record MachineModelAnswer(string Id, string? ReplicaOf, string? OnlyByName);

/// <summary>What <c>mesh invite --json</c> prints.</summary>
/// <param name="Expires">Unix seconds.</param>
internal sealed record InvitationAnswer(string Token, string Machine, long Expires);
