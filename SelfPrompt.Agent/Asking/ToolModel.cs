using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Asking;

/// <summary>An entry of <c>GET /mesh/experts</c>.</summary>
internal sealed record ListedExpert(
    string Id, string State, string? Name, ListedModel? Model, bool Loaded, bool Untrusted, string? OnServer, string? ReplicaOf,
    string? HostName, IReadOnlyList<string>? Aliases, int? GpuLayers, int? Layers);

internal sealed record ListedModel(long Parameters, long? FileBytes, int ContextLength, double TokensPerSecond, bool CallsTools);

internal enum ModelHost { Worker, Server, Endpoint }

/// <summary>A model that may get a question.</summary>
/// <param name="Name">For people.</param>
internal sealed record ToolModel(string Id, string Name, ModelHost Host)
{
    private const int MaxTried = 16;

    /// <summary>The strongest first, as the router ranks them: by parameters, then by the size of the weights.</summary>
    public static IEnumerable<ToolModel> Rank(IReadOnlyList<ListedExpert> experts, SelfPromptOptions options)
    {
        if (options.Endpoint.Length > 0)
            return [new(options.Model, options.Model, ModelHost.Endpoint)];
        if (options.Model != "mesh")
            return [new(options.Model, options.Model, HostOf(experts.FirstOrDefault(e => options.Model == e.Id || options.Model == e.Name)))];
        return experts.Where(e => e is { Model.CallsTools: true, Untrusted: false, State: "ready" or "unloaded" or "loading" })
            // Another server would unload somebody's model to make room.
            .Where(e => e.OnServer is null || e.Loaded || !experts.Any(other => other.OnServer == e.OnServer && other.Loaded))
            .OrderByDescending(e => (e.Model!.Parameters, e.Model.FileBytes ?? 0, e.Loaded))
            .DistinctBy(e => e.ReplicaOf ?? e.Id)
            .Where((e, rank) => rank < MaxTried || e.Loaded).Take(2 * MaxTried)
            .Select(e => new ToolModel(e.ReplicaOf ?? e.Id, Handles.Printable(e.Name ?? e.Id), HostOf(e)));
    }

    /// <summary>Any model takes what a server takes.</summary>
    private static ModelHost HostOf(ListedExpert? expert) => expert is { OnServer: null } ? ModelHost.Worker : ModelHost.Server;
}
