using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Http;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Features.Status;

/// <summary>Says of an expert what the directory, people and audits know of it.</summary>
public sealed class ExpertViews(ExpertDirectory experts, ModelDirectory models, PoolGovernance governance, Residency residency, IMeshNode node, AuditStore audits)
{
    private const int MaxReplicaNames = 16;
    private static readonly Dictionary<ExpertState, string> StateNames = Enum.GetValues<ExpertState>().ToDictionary(state => state, state => state.ToString().ToLowerInvariant());

    /// <inheritdoc cref="ExpertView.Machine"/>
    public string? MachineOf(ExpertId id) => experts.SpecOf(id)?.Source.Machine;

    /// <summary>The worker's own name where its computer's is not known.</summary>
    public string HostOf(string worker) => experts.Workers.FirstOrDefault(one => one.Name == worker)?.HostName ?? worker;

    /// <inheritdoc cref="ExpertView.HostName"/>
    public string? HostOf(ExpertStatus status) => MachineOf(status.Id) ?? (status.Worker is { } worker ? HostOf(worker) : null);

    /// <summary>A bundled model that has stepped aside is shown only while it takes memory. What only the checks ask is not shown.</summary>
    public bool IsShown(ExpertStatus status) => !experts.IsOnTrial(status.Id) && (!experts.IsUnlisted(status.Id) || IsLoaded(status));

    public string? SourceOf(ExpertId id) => experts.SpecOf(id)?.ModelPath is { } path ? ModelOrigin.Of(path, experts.NameOf(id)) : null;

    /// <summary>For the terminal, which has the notes of the Modelfiles from the folder itself.</summary>
    public string? NoteOf(ExpertStatus status) =>
        experts.ExpertOf(status.Id) == status.Id && string.Join(' ', ModelNotes.OfHeader(status.Model, experts.TagsOf(status.Id)).Concat(ExampleNotesOf(status)))
            is { Length: > 0 } note ? note : null;

    private string[] ExampleNotesOf(ExpertStatus status) => status switch
    {
        { Server.Models.Count: > 1 } when experts.ExamplesOf(status.Id).Count > 0 || status.ServerExamples is not null =>
            ["Its examples are not used, because it has several models. Give them to one, as server:URL#MODEL."],
        { Model.IsOnServer: true } when models.Default.Tokenizers is null && experts.ExamplesOf(status.Id).Count > 0 =>
            ["Its examples are not used, because the mesh runs no model of its own that could read questions. Add a small one."],
        _ => [],
    };

    /// <summary>Cheap enough to be asked of all replicas.</summary>
    public (string State, string? Reason) StateOf(ExpertStatus status)
    {
        var routing = governance.Of(models.PoolOf(status.Id)).Routing;
        // A vote on an expert holds for its replicas on fleets.
        var voted = IsOnFleet(status.Id) ? experts.ExpertOf(status.Id) : status.Id;
        return experts.IsOffline(status.Id)
            ? ("offline", audits.IsWrong(status.Id) ? "It failed an audit: its answers do not match its declared model. See /mesh/audits." : "Taken offline manually.")
            : status.Rest is not null ? ("resting", status.Reason)
            : status.IsAway ? ("away", experts.SpecOf(status.Id) is { Source.IsOnServer: true } ? status.Reason : "Its machine is not connected.")
            : status is { State: ExpertState.Refused, Server.IsRefused: false } ? ("away", status.Reason)
            : !node.MaySpeak && IsLoaded(status) ? ("halted", node.IsHalted ? "The mesh is halted; it stays loaded." : "This router has lost its lease; it stays loaded.")
            : node.IsHalted && status is { State: ExpertState.Loading, Progress: 0, Model: not null } ? ("halted", "The mesh is halted; it will be loaded afterwards.")
            : status.State is ExpertState.Ready or ExpertState.Unloaded && !routing.Current.Control.Experts.Admits(voted, status.Id)
            ? routing.Current.Candidate?.Brings.Contains(voted) == true ? ("canary", "It serves only canary sessions.")
                : experts.IsOnTrial(status.Id) ? ("canary", "Only the checks of a change ask it.")
                : ("quarantined", "It was quarantined by a vote. "
                    + (experts.Now.Groups.ServingReplicasOf(status.Id).Count(id => !IsOnFleet(id)) > 1 ? "Its other replicas go on." : "It answers nothing."))
            : status is { State: ExpertState.Unloaded, Server: { } server } ? ("connected", server.Models.Count == 0 ? "It lists no models." : null)
            : status.LoadsOnRequest ? ("unloaded", null)
            : (StateNames[status.State], status.Reason);
    }

    /// <inheritdoc cref="ExpertView.AnsweredBy"/>
    private string? StandInOf(ExpertId id) => experts.Now.Groups.Lost.ContainsKey(id)
        && models.BestTrustedOf(id) is { Model: not null, State: ExpertState.Ready or ExpertState.Unloaded or ExpertState.Loading } best ? MachineOf(best.Id) : null;

    private bool IsOnFleet(ExpertId replica) => experts.Now.Find(new(replica)) is { FleetWorker: not null };

    public List<ExpertView> WithRoles(IEnumerable<ExpertStatus> page)
    {
        var roles = models.ReportRoles();
        return [.. page.Select(Of).Select(view => view is { ReplicaOf: null, Server: null } ? view with { InMesh = roles.Of(ExpertId.Parse(view.Id)) } : view)];
    }

    public ExpertView Of(ExpertStatus status)
    {
        var (state, reason) = StateOf(status);
        var expert = experts.ExpertOf(status.Id);
        var replicas = expert == status.Id ? experts.ReplicasOf(expert) : [];
        var name = experts.NameOf(status.Id);
        var spec = experts.SpecOf(status.Id);
        var offload = IsLoaded(status) ? status.Chain?.Offload ?? status.Model?.Offload : null;
        return new(
            status.Id.Value, state, reason,
            status.Progress, status.Worker, status.ActiveSessions, status.Model is { } card ? ModelView.Of(ModelOrigin.Named(card, name), status.Speed) : null, status.Alignment,
            SourceOf(status.Id), audits.Of(status.Id) is { Sessions: > 0 } known ? AuditView.Of(status.Id, known, audits) : null)
        {
            Name = name,
            Aliases = experts.AliasesOf(status.Id),
            SourceHash = spec is null ? null : SourceHash.Of(spec),
            Kept = experts.IsKept(expert),
            Server = experts.IsServer(status.Id) ? new(status.Server?.Program ?? "", status.Server?.Models.Count ?? 0) : null,
            OnServer = spec is { Source.IsOnServer: true } ? (spec.ListedBy ?? spec.Id).Value : null,
            Bundled = Path.GetDirectoryName(spec?.ModelPath) == Installation.Models || experts.Now.Wanted.Bundled.Contains(expert),
            Unlisted = experts.IsUnlisted(status.Id),
            Untrusted = experts.IsUntrusted(status.Id),
            Notes = [.. ModelNotes.All(status.Model, experts.TagsOf(status.Id)), .. ExampleNotesOf(status)],
            Voted = VoteWords.Of(experts, status.Id),
            Ensembles = [.. VoteWords.EnsemblesWith(experts.Catalogue?.Ensembles, status.Id)],
            ExampleCount = experts.ExamplesOf(status.Id).Count,
            Machine = MachineOf(status.Id),
            HostName = HostOf(status),
            AnsweredBy = StandInOf(status.Id),
            ReplicaOf = expert == status.Id ? null : expert.Value,
            Replicas = [.. replicas.Take(MaxReplicaNames).Select(replica => replica.Value)],
            ReplicaCount = replicas.Count,
            ReplicasReady = replicas.Count(replica => !experts.IsOnlyByName(replica) && experts.Find(replica) is { } found && StateOf(found).State == "ready"),
            OnlyByName = !experts.IsOnlyByName(status.Id) ? null
                : experts.Now.Groups.IsUndecided(status.Id) ? $"It answers only as '{status.Id}' until the mesh knows whether it has the same files as '{expert}'."
                : $"Its machine is untrusted, so it answers only as '{status.Id}'. Mesh__UntrustedReplicas=true lets it answer for '{expert}' and read those prompts.",
            Pool = status.Model is null || status.State == ExpertState.Refused ? null : models.PoolOf(status.Id).Family,
            Loaded = IsLoaded(status),
            UsedBytes = IsLoaded(status) ? status.TotalBytes : 0,
            BudgetBytes = status.Memory?.BudgetBytes,
            ExpiresAt = residency.ExpiryOf(status.Id),
            Device = offload?.Device,
            GpuLayers = offload?.GpuLayers,
            Layers = offload?.Layers,
            CpuExpertLayers = offload?.CpuExpertLayers,
            Kernels = !IsLoaded(status) ? null : status.Chain is { } chain ? chain.Kernels : status.Model?.Kernels,
            GpuBytes = offload?.GpuBytes,
            DeviceReason = offload?.Reason is { } why ? ModelOrigin.WithoutFolders(why) : null,
            Chain = ChainView.Of(status, HostOf),
            MissingBytes = status.MissingBytes > 0 ? status.MissingBytes : null,
        };
    }

    /// <summary>A loaded one that is not connected has all of its model, and waits.</summary>
    public static bool IsLoaded(ExpertStatus status) =>
        !status.IsAway && !status.LoadsOnRequest && status is { State: ExpertState.Ready } or { State: ExpertState.Loading, Progress: 1 };
}
