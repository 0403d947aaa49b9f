using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Router.Api.Admin;

/// <summary>Answers the questions of <see cref="NeedsContract"/>.</summary>
internal sealed class MachineNeeds(
    ExpertDirectory experts, IMeshNode node, IOptions<RegistryOptions> options, TimeProvider time, ModelDirectory? models = null)
{
    /// <summary>A ranking looks at every expert, so machines that join together share one.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private (long Time, MeshNeeds Needs)? _last;

    public static void Map(IEndpointRouteBuilder app)
    {
        var needs = ActivatorUtilities.CreateInstance<MachineNeeds>(app.ServiceProvider);
        var routes = app.MapGroup("").ExcludeFromDescription();
        routes.MapGet(NeedsContract.Needs, () => needs.Rank() is { } all ? Json(all) : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        routes.MapGet(NeedsContract.Needs + "/{name}", (string name) => Json(needs.Rank(Ids([name]))));
        routes.MapGet(NeedsContract.Standing + "/{machine}", (string machine, HttpRequest request) =>
            Json(Ids(request.Query["expert"].Take(Machine.MostExperts)).Select(id => needs.StandingOf(machine, id)).ToArray()));
    }

    /// <summary>Null while the catalogue is being read.</summary>
    public MeshNeeds? Rank()
    {
        if (experts.IsStarting)
            return null;
        lock (_gate)
        {
            if (_last is not { } last || time.GetElapsedTime(last.Time) > Fresh)
                _last = last = (time.GetTimestamp(), RankListed());
            return last.Needs;
        }
    }

    public ReplicaStanding StandingOf(string machine, ExpertId id)
    {
        if (experts.SpecOf(id) is not { } spec)
            return new(id, Rejection: node.Configuration?.Routing.Experts.Removed.Contains(id) == true ? "It was removed by a vote." : null);
        if (spec.Source.Machine != machine)
            return new(id, Rejection: $"The mesh already has an expert named '{id}'. Ask for an invitation with another name.");
        var expert = experts.Now.Groups.IsUndecided(id) ? id : experts.ExpertOf(id);
        var standing = expert != id ? new ReplicaStanding(id, experts.NameOf(expert), experts.IsOnlyByName(id)) : new(id);
        // A router that has just started does not know whose replica it is.
        return experts.IsUntrusted(id) || experts.Now.Groups.IsUndecided(id) || experts.Find(id)?.Model is null ? standing
            : standing with { Naming = NamingOf(expert, models?.FindEmbedder(), experts.OwnNameOf(id)) };
    }

    private MeshNeeds RankListed()
    {
        // Read first: the list may become complete in between.
        var isComplete = experts.IsComplete;
        var (needs, embedder) = (Rank(experts.Experts.Where(id => !experts.IsUnlisted(id))), models?.FindEmbedder());
        return needs with
        {
            Experts = [.. needs.Experts.Select(need => need with { Naming = NamingOf(need.Spec.Id, embedder) })],
            Listed = isComplete ? [.. experts.ListOwn().Select(expert => expert.Id).Where(id => !experts.IsUnlisted(id) && !experts.IsOnTrial(id))] : null,
            Ensembles = experts.Ensembles,
            // A model of the hub is downloaded again by itself.
            Lost = [.. experts.Now.Groups.Lost.Select(lost => experts.UntunedSpecOf(lost.Key) is { Source.Kind: SourceKind.File } spec
                ? new LostModel(spec, lost.Value) : null).OfType<LostModel>()],
        };
    }

    private Naming NamingOf(ExpertId expert, ExpertId? embedder, string? another = null) => new(
        [.. experts.AliasesOf(expert).Prepend(experts.NameOf(expert)).Union([expert.Value, another ?? expert.Value])],
        [.. experts.TagsOf(expert).Select(tag => tag with { License = null })], expert == embedder)
    {
        Tuning = experts.Now.Wanted.Tunings.GetValueOrDefault(expert),
    };

    /// <summary>By missing replicas, then by sessions for each ready replica, then in the given order.</summary>
    private MeshNeeds Rank(IEnumerable<ExpertId> names) => new(options.Value.UntrustedReplicas,
    [
        .. names.Select(NeedOf).OfType<Need>().OrderByDescending(need => need.Missing).ThenByDescending(need => need.Load)
            .Take(NeedsContract.MaxExperts).Select(need => need.Expert),
    ]);

    /// <summary>Null where the mesh has no files of it, does not ask it, or cannot run it for another reason than memory.</summary>
    private Need? NeedOf(ExpertId name)
    {
        if (!IsOfWorker(name) || experts.IsOnTrial(name) || experts.UntunedSpecOf(name) is not { } spec || experts.ExpertOf(name) != name)
            return null;
        var names = experts.ReplicasOf(name);
        var replicas = names.Where(replica => !experts.IsOffline(replica) && !experts.IsOnlyByName(replica)).Select(experts.Find).OfType<ExpertStatus>().ToArray();
        if (replicas.All(replica => replica is { State: ExpertState.Refused, IsTooLarge: false, MissingBytes: 0 }))
            return null;
        var ready = Array.FindAll(replicas, replica => replica.State == ExpertState.Ready);
        // What a joined machine says of sizes is only a claim.
        var card = replicas.Select(replica => replica.Model).FirstOrDefault(model => model is { IsJoined: false });
        var isSplit = experts.Find(name) is { Model.IsSplit: true } or { MissingBytes: > 0 };
        card ??= isSplit ? experts.Now.Find(new(name))?.Card : null;
        return new(
            new(spec, card is { IsSplit: true } ? card.WholeBytes : card?.MemoryBytes ?? 0, card?.Weights?.Bytes ?? 0) { IsSplit = isSplit },
            Math.Max(0, names.Count(IsOfWorker) - ready.Length), ready.Sum(replica => (double)replica.ActiveSessions) / Math.Max(1, ready.Length));
    }

    private bool IsOfWorker(ExpertId name) => experts.SpecOf(name) is { Source.Kind: SourceKind.File or SourceKind.Hub };

    private static IEnumerable<ExpertId> Ids(IEnumerable<string?> names)
    {
        foreach (var name in names)
            if (ExpertId.TryParse(name, out var id))
                yield return id;
    }

    private static IResult Json<T>(T value) => Results.Json(value, JsonSerializerOptions.Web);

    private sealed record Need(NeededExpert Expert, int Missing, double Load);
}
