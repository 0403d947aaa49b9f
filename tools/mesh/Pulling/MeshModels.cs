using System.Text.Json;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Joining.Computers;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary>The models of a running mesh.</summary>
/// <param name="data">Its data folder; null: it is another machine's mesh, as far as is known.</param>
internal sealed class MeshModels(GovernanceClient router, string? data, Terminal terminal) : IDisposable
{
    public const string ListPath = "mesh/experts?replicas=0";

    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(30), LeaseTimeout = TimeSpan.FromSeconds(40), LeaseInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(20), MaxInterval = TimeSpan.FromMilliseconds(500);

    public GovernanceClient Router => router;

    public string? Data => data;

    /// <summary>Set where this is the door of a machine on this computer.</summary>
    public string? MachineFolder { get; init; }

    /// <summary>The door to another mesh that this computer has joined.</summary>
    public string? OtherDoor { get; init; }

    public void Dispose() => router.Dispose();

    /// <summary>Through a door, models are added to and removed from the machine itself.</summary>
    /// <returns>Null: this is no door, or its machine has no router.</returns>
    public async Task<MeshModels?> OpenLocalAsync(CancellationToken cancellationToken)
    {
        var (path, began) = (MachineFolder is null ? null : DoorAddress.RouterFileIn(MachineFolder), terminal.Clock.GetTimestamp());
        for (; File.Exists(path) && terminal.Clock.GetElapsedTime(began) < LeaseTimeout; await PauseAsync(began, cancellationToken))
            if (BestEffort.Try(() => File.ReadAllText(path))?.Split(' ') is [var url, var key])
                return new(new(MeshOptions.UrlOf(url), key, terminal) { Service = Problem.Router }, MachineFolder, terminal);
        return null;
    }

    /// <summary>The error for a name that the mesh does not have.</summary>
    public async Task<ToolException> UnknownAsync(GivenModel model, CancellationToken cancellationToken)
    {
        var unknown = model.Unknown();
        if (data is not null && new JoinedComputer(data).Refusal is { } refusal)
            return new(unknown.Code, $"{unknown.Message} {refusal} {JoinedComputer.AfterRefusal}");
        if (!router.IsAlone || model.MissingFile is not null)
            return OtherDoor is null ? unknown : new(unknown.Code, $"{unknown.Message} For the mesh that this computer has joined, add --url {OtherDoor}");
        var names = (await AllAsync(cancellationToken)).Select(expert => expert.Called).DefaultIfEmpty("none");
        return new(ExitCode.Unreachable,
            $"The mesh cannot be reached. This machine is alone, and lacks '{model.Word}'. It has: {string.Join(", ", names)}.");
    }

    /// <summary>A mesh that has just started is given the time to read which models were pulled.</summary>
    /// <returns>The answer of <c>GET /mesh/experts</c>.</returns>
    public async Task<JsonElement> ListAsync(string query, CancellationToken cancellationToken)
    {
        for (var began = terminal.Clock.GetTimestamp(); ; await PauseAsync(began, cancellationToken))
        {
            var list = await router.GetAsync(ListPath + query, cancellationToken);
            var isPartial = list.ValueKind == JsonValueKind.Object && list.TryGetProperty("complete", out var complete) && complete.ValueKind == JsonValueKind.False;
            if (!isPartial || terminal.Clock.GetElapsedTime(began) > StoreTimeout)
                return list;
        }
    }

    public async Task<IReadOnlyList<ExpertAnswer>> AllAsync(CancellationToken cancellationToken) => Read(await ListAsync("", cancellationToken));

    /// <summary>By any of its names.</summary>
    public async Task<ExpertAnswer?> NamedAsync(string name, CancellationToken cancellationToken) =>
        name.Contains(',') ? null : Read(await ListAsync($"&only={Uri.EscapeDataString(name)}", cancellationToken)) is [var expert, ..] ? expert : null;

    /// <returns>Null: the mesh has no such expert. The word may still name an ensemble.</returns>
    public async Task<ExpertAnswer?> FindAsync(GivenModel model, CancellationToken cancellationToken)
    {
        if (model.Files is { } files && SourceHash.Of(files) is var hash)
            return (await AllAsync(cancellationToken)).FirstOrDefault(expert => expert.SourceHash == hash)
                ?? (model.MissingFile is null ? null : await NamedAsync(model.Word, cancellationToken));
        if (model.Hub is not { } name)
            return await NamedAsync(model.Word, cancellationToken);
        // A repository, a quantization and a file may be three names of one model.
        return await NamedAsync(model.Pulled, cancellationToken) ?? (Cache?.Find(name) is { } cached
            ? (await AllAsync(cancellationToken)).FirstOrDefault(expert => expert.IsDownload && FileOf(expert) == cached.Path)
            : null);
    }

    /// <summary>Whether an expert has this name. The word may be any text, so it is not sent.</summary>
    public async Task<bool> HasAsync(string word, CancellationToken cancellationToken) =>
        (await AllAsync(cancellationToken)).Any(expert => expert.IsCalled(word));

    /// <summary>For a name that is no expert's.</summary>
    public async Task<bool> HasEnsembleAsync(string name, CancellationToken cancellationToken) => await ChatModel.ListedAsync(router, name, cancellationToken) is not null;

    /// <summary>Where the hub's models lie, if the mesh is this machine's.</summary>
    public ModelCache? Cache => data is null ? null : new(HubSettings.From(terminal.Variable));

    /// <summary>The expert's file in <see cref="Cache"/>; null if it has none there.</summary>
    public string? FileOf(ExpertAnswer expert)
    {
        try
        {
            return expert.Source is { } source && ModelName.IsOfHub(source) ? Cache?.FindClosest(HubName.Parse(source))?.Path : null;
        }
        catch (HubException)
        {
            return null; // a catalogue or a gRPC client has given it a name that is none
        }
    }

    /// <summary>A mesh answers a few seconds before its governance runs, and changes nothing until then. After the timeout, the change itself says what is wrong.</summary>
    public async Task WaitForLeaseAsync(CancellationToken cancellationToken)
    {
        for (var began = terminal.Clock.GetTimestamp(); terminal.Clock.GetElapsedTime(began) < LeaseTimeout; await Task.Delay(LeaseInterval, terminal.Clock, cancellationToken))
            if ((await router.GetAsync("mesh/status", AnswerJson.Default.RouterStatusAnswer, cancellationToken)).Governance is not { Lease: "lost", Halted: false })
                return;
    }

    /// <summary>Short at first, and longer as a wait goes on: asking takes processor time from a load.</summary>
    public Task PauseAsync(long began, CancellationToken cancellationToken) => Task.Delay(
        TimeSpan.FromTicks(Math.Clamp(terminal.Clock.GetElapsedTime(began).Ticks / 20, MinInterval.Ticks, MaxInterval.Ticks)), terminal.Clock, cancellationToken);

    private IReadOnlyList<ExpertAnswer> Read(JsonElement list) => router.Read(list, AnswerJson.Default.ExpertsAnswer).Experts;
}
