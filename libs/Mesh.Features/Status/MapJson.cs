using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Mesh.Features.Status;

/// <summary>The answer of <c>GET /mesh/map</c>. Its size does not grow with the mesh.</summary>
public sealed record MeshMap(
    [property: Description("Send it as after with the next request.")] int Revision,
    [property: Description("The router's own computer, and then at most 12 more.")] IReadOnlyList<MapNode> Nodes,
    [property: Description("At most 4 split models.")] IReadOnlyList<MapChain> Chains,
    [property: Description("This router's requests that run, or that began after the revision.")] IReadOnlyList<MapFlow> Flows);

public sealed record MapNode(
    [property: Description("For a machine, KIND:NAME of /mesh/machines?group=computer.")] string Id,
    [property: Description("worker, joined, server, router (a computer with no worker), or rest (all that are left out).")] string Kind,
    string HostName, string State)
{
    [Description("Why it rests, for people. Left out while it lends.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Rest { get; init; }

    [Description("Main memory, with the GPUs that share it. Null where it is not known.")]
    public MapMemory? Memory { get; init; }

    [Description("Of all GPUs that have their own. Null where there is none.")]
    public MapMemory? GpuMemory { get; init; }

    [Description("At most 6 models and stages. Those that are loaded come first.")]
    public IReadOnlyList<MapModel> Models { get; init; } = [];

    public int ModelCount { get; init; }

    [Description("Only for the rest: how many are in each state.")]
    public IReadOnlyDictionary<string, int>? States { get; init; }
}

public sealed record MapMemory([property: Description("By the mesh's models.")] long UsedBytes, long TotalBytes);

public sealed record MapModel(
    string Id, [property: Description("Of its expert.")] string Name, string State, float Progress,
    [property: Description("It works on one of the flows.")] bool Busy,
    [property: Description("Null for a whole model.")] StageView? Stage);

public sealed record MapChain(string Id, string Name, string State, bool Busy, string? Pause, IReadOnlyList<StageView> Stages);

public sealed record MapFlow(
    [property: Description("The node whose door the requests came through, or else the first node.")] string From,
    [property: Description("A node that computes them. One request may go to several.")] string To,
    int Running,
    [property: Description("They began after the revision, and have already ended there.")] int Ended);
