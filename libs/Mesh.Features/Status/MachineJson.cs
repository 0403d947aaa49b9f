using System.ComponentModel;
using System.Text.Json.Serialization;
using Mesh.Features.Audits;

namespace Mesh.Features.Status;

/// <summary>One page of <c>GET /mesh/machines</c>.</summary>
public sealed record MachineList(
    IReadOnlyList<MachineView> Machines,
    [property: Description("How many match the search and the state, on all pages.")] int Total,
    int Offset, int Limit,
    [property: Description("Of all machines, whatever the search and the state.")] MachineTotals Totals,
    [property: Description("The time that tokens and share cover.")] int WindowSeconds,
    [property: Description("Machines can join only a governed mesh.")] bool Governed,
    [property: Description("The host_name of each worker, by its name.")] IReadOnlyDictionary<string, string> WorkerHosts,
    [property: Description("The mesh is idle and sleeps. Only a request with wake=false can find it so.")] bool Asleep);

public sealed record MachineTotals(
    int Machines, int Workers, int Joined, [property: Description("How many are in each state.")] IReadOnlyDictionary<string, int> States, int Sessions, long Tokens);

/// <summary>A machine that joined, or one of the mesh's own workers.</summary>
public sealed record MachineView(
    string Name,
    [property: Description("worker or joined.")] string Kind,
    [property: Description("That of its most available model, as in /mesh/experts. away: it is not connected. resting: it yields to its owner.")] string State,
    [property: Description("own or untrusted.")] string Trust,
    [property: Description("As it reports it. Null until it has connected.")] HardwareView? Hardware,
    [property: Description("At most 16; those that match the search come first.")] IReadOnlyList<MachineModelView> Models,
    int ModelCount,
    [property: Description("Of its fastest loaded model, for one session.")] float? TokensPerSecond,
    [property: Description("Of the same model.")] float? PromptTokensPerSecond,
    [property: Description("Sessions that it computes now, for all routers.")] int Sessions,
    [property: Description("Tokens that it computed for this router within window_seconds.")] long Tokens,
    [property: Description("Its part of the tokens of all machines, 0 to 1.")] double Share)
{
    [Description("The host name of a worker's computer. For a joined machine, it is the name.")]
    public string HostName { get; init; } = Name;

    [Description("Why it rests, for people. Left out while it lends.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Rest { get; init; }

    [Description("Its parts of split models, at most 16. Left out where it has none.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MachineStageView>? Stages { get; init; }

    [Description("It joined without a model of its own. Left out otherwise.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HostsOnlyStages { get; init; }

    [Description("The answers that it worked on since this router started. Each of its models counts for itself.")]
    public GivenView Gave { get; init; } = new(0, 0);

    [Description("What it asked through its door since this router started. Null for a worker, and for a machine that may not ask.")]
    public TakenView? Took { get; init; }
}

public sealed record GivenView(long Requests, [property: Description("Of answers.")] long Tokens);

public sealed record TakenView([property: Description("Answers, embeddings and rankings.")] long Requests, long PromptTokens, [property: Description("Of answers.")] long Tokens);

public sealed record HardwareView(string? Cpu, [property: Description("Logical cores that it may use.")] int Cores, long MemoryBytes, IReadOnlyList<GpuView> Gpus);

public sealed record GpuView(string Name, long MemoryBytes);

/// <summary>A replica on a machine.</summary>
public sealed record MachineModelView(
    string Id, string Name, string State, string? Reason, float Progress,
    [property: Description("The expert that it is a replica of. Null: it is an expert of its own.")] string? ReplicaOf,
    [property: Description("Why it answers only under its own name. Null: it also answers for its expert.")] string? OnlyByName,
    float? TokensPerSecond, float? PromptTokensPerSecond, int Sessions, long Tokens, AuditView? Audits);
