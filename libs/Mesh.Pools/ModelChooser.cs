using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Servers;
using Mesh.Pools.Voting;

namespace Mesh.Pools;

/// <summary>The experts that may answer a request.</summary>
/// <param name="Members">Each has a card, and the state of its best replica. For the default ensemble, they need not fit into memory together.</param>
/// <param name="IsAlone">The one member works alone.</param>
/// <param name="IsOpen">It is the default ensemble, which experts may join while it answers.</param>
internal sealed record ModelChoice(ModelPool Pool, IReadOnlyList<ExpertStatus> Members, bool IsAlone = false, bool IsOpen = false)
{
    /// <summary>The ensemble is too large to be considered whole. These are its first members, until <see cref="ModelChooser.Draw"/> has drawn others.</summary>
    public bool IsPartial { get; init; }

    /// <inheritdoc cref="ModelLease.Tag"/>
    public ModelTag? Tag { get; init; }

    /// <summary>Set where the request leaves the members of the default ensemble to the mesh.</summary>
    public Lineup? Lineup { get; init; }
}

/// <summary>Turns a model's name into a pool and its experts, by their headers and by what people have decided. It loads nothing and waits for nothing.</summary>
/// <param name="ownMachines">It chooses for requests that keep off untrusted machines.</param>
/// <param name="projector">It chooses for requests with images, among the replicas with this <see cref="ProjectorCard.Id"/>.</param>
internal sealed class ModelChooser(
    ExpertDirectory experts, IPoolSource pools, IPoolRules rules, IRatings? ratings, bool ownMachines, string? projector = null)
{
    private static readonly ExpertId Generalist = ExpertId.Parse("generalist");

    private readonly MemberDraw _draw = new();

    public ReplicaLookup Replicas { get; } = new(experts, pools, rules, ownMachines, projector);

    public LineupSource Lineups => field ??= new(experts, pools, rules, ratings, Replicas);

    public ModelPool PoolOf(ExpertId expert) => Replicas.PoolOf(expert);

    /// <exception cref="ApiException">Not found: no model has that name.</exception>
    public ModelTarget Find(string model)
    {
        var target = experts.Named(model) ?? throw Missing(model);
        return rules.Proposed is { } proposed && experts.Catalogue?.Ensembles.FirstOrDefault(one => one.Name == target.Ensemble?.Name) is { } whole
            ? target with { Ensemble = proposed.Models.Narrow(whole) }
            : target;
    }

    /// <exception cref="NotReadyException">It cannot answer now.</exception>
    /// <exception cref="ApiException">As <see cref="ModelDirectory.LeaseAsync"/>.</exception>
    public ModelChoice Choose(string model, ModelNeeds needs)
    {
        var (expert, ensemble, tag) = Find(model);
        if (ensemble?.Consensus is not null && needs.Use is ModelUse.Embed or ModelUse.Rank)
            throw ApiErrors.Invalid("model", $"The model '{ensemble.Name}' is a consensus, so it gives no embeddings. Name one of its members.", "model_not_supported");
        // Outside of a vote, such as for a count of tokens, the best member stands for a consensus.
        if (ensemble?.Consensus is not null && MembersOf(ensemble).Find(member => Replicas.CanAnswer(member.Id)) is { } best)
            (expert, ensemble) = (best, null);
        if (expert is not null)
            expert = Checked(expert);
        else if (IsPending(null))
            throw StillLoading();
        var named = needs.Experts?.Select(Member).ToList();
        if (expert is { Model.IsSplit: true } && needs.Use is ModelUse.Embed or ModelUse.Rank)
            throw NoEmbeddings(expert);
        if (expert is not null)
            return needs.Use == ModelUse.Write && expert.Model!.EmbeddingsOnly
                ? throw ApiErrors.Invalid("model", $"The model '{expert.Id}' is for embeddings only. Use /v1/embeddings, or choose another model.", "model_not_supported")
                : new(PoolOf(expert.Id), [expert], IsAlone: true) { Tag = tag };
        if (needs.Use is ModelUse.Embed or ModelUse.Rank)
            return Embedder(ensemble, ranks: needs.Use == ModelUse.Rank);
        if (named is not null)
            return Together(named, "mesh.experts", "The experts in 'mesh.experts'");
        return ensemble is null ? Mixture(needs.ChoosesGate ? null : Lineups.Current())
            : MembersOf(ensemble) is { Count: > 0 } members ? Together(members, "model", $"The experts of '{ensemble.Name}'")
            : throw MemoryWait(ensemble.Experts) ?? new NotReadyException($"No expert of '{ensemble.Name}' is available. GET /mesh/experts says why.", null);
    }

    /// <summary>Narrows a choice to the experts that share one projector. The default ensemble also hands images to a trusted expert of another family.</summary>
    /// <returns>Null: no expert sees.</returns>
    public (ModelChooser Chooser, ModelChoice Choice)? ForImages(ModelChoice choice, bool keepsFamily)
    {
        var names = choice.IsOpen || choice.IsPartial ? ImageCandidates() : [.. choice.Members.Select(e => e.Id)];
        // The voters get the image if one of them sees, and otherwise the strongest that does.
        if (choice.Lineup is { } lineup && FirstThatSees(lineup.Succession.Select(one => one.Id).OrderBy(name => !lineup.Votes(name))) is { } best)
            names = [.. names.Prepend(experts.ExpertOf(best.Id)).Distinct()
                .Where((name, i) => i == 0 || lineup.Votes(name) || PoolOf(name) != choice.Pool)];
        if (FirstThatSees(names.Where(name => !keepsFamily || PoolOf(name) == choice.Pool)) is not { } lead)
            return null;
        var (seeing, pool) = (new ModelChooser(experts, pools, rules, ratings, ownMachines, lead.Model!.Projector!.Id), PoolOf(lead.Id));
        var members = names.Where(name => PoolOf(name) == pool && seeing.Replicas.CanAnswer(name))
            .Select(seeing.WriterOf).OfType<ExpertStatus>().Take(MemberDraw.MaxWhole).ToList();
        return members.Count == 0 ? null : (seeing, new(pool, members, choice.IsAlone) { Tag = choice.Tag });
    }

    /// <summary>Whether <see cref="ForImages"/> would find an expert for this name.</summary>
    public bool Sees(ModelTarget target) => FirstThatSees(target.Expert is { } expert ? [expert.Id] : ExpertsOf(target.Ensemble) ?? ImageCandidates()) is not null;

    /// <summary>Whether a header that <see cref="Choose"/> lacks will soon be read.</summary>
    /// <param name="expert">Null for an ensemble.</param>
    public bool IsPending(ExpertId? expert) => expert is { } id
        ? experts.IsLoading(id) && experts.Find(id) is { Model: null }
        : experts.IsStarting || (pools.All[0].Fingerprint is null && experts.List().Any(e => e.Model is null && experts.IsLoading(e.Id)));

    /// <summary>Those that write and may take part, in the order of the catalogue or the ensemble.</summary>
    /// <param name="ensemble">Null for the default one.</param>
    public List<ExpertStatus> MembersOf(EnsembleSpec? ensemble) =>
        ExpertsOf(ensemble) is { } named ? [.. named.Select(WriterOf).OfType<ExpertStatus>()] : MembersBy(Lineups.Current());

    /// <summary>The members of the default ensemble.</summary>
    /// <inheritdoc cref="NamesBy"/>
    public List<ExpertStatus> MembersBy(Lineup? lineup) =>
        [.. NamesBy(lineup).Where(name => pools.Of(name) == pools.All[0]).Select(WriterOf).OfType<ExpertStatus>()];

    /// <summary>The members of a choice that <see cref="ModelChoice.IsPartial"/>, for this prompt.</summary>
    /// <param name="named">The request's own favourites.</param>
    /// <param name="onUnloaded">Gets the workers' experts that were passed over: to wait for others with every request would push the loaded ones out in turn.</param>
    /// <inheritdoc cref="MemberDraw.Draw"/>
    public ModelChoice Draw(
        ModelChoice choice, int[] prompt, ulong owner, IEnumerable<string> named, int readers, ulong? key, Random random, Action<ExpertId> onUnloaded)
    {
        if (prompt.Length > ContextWindow.Of(choice.Members.Select(e => e.Model!)))
            return choice;
        var favourites = rules.FavouritesOf(choice.Pool).Concat(named)
            .Select(name => ExpertId.TryParse(name, out var id) ? id : default).Where(name => experts.ExpertOf(name) == name)
            .Concat(key is null ? choice.Pool.Loop.ExpertsBefore(prompt, owner) : []).Distinct().Select(Fitting).OfType<ExpertStatus>();
        var drawn = _draw.Draw(experts.Experts, favourites, Loaded, readers, key);
        // The first members are the same for every request, so they stay loaded.
        if (drawn.Count < readers)
            return choice with { Members = [.. drawn.UnionBy(choice.Members, e => e.Id)] };
        // A stranger's weight is capped only beside an expert that is trusted.
        if (drawn.TrueForAll(e => experts.IsUntrusted(e.Id)) && choice.Members.Where(e => !experts.IsUntrusted(e.Id)).ToList() is { Count: > 0 } trusted)
            drawn.Add(trusted[(int)((key ?? (ulong)random.Next()) % (ulong)trusted.Count)]);
        return choice with { Members = drawn };

        ExpertStatus? Fitting(ExpertId name) => choice.Lineup?.IsMember(name) != false
            && AbleOf(choice.Pool, name) is { } member && member.Model!.ContextLength >= prompt.Length ? member : null;

        ExpertStatus? Loaded(ExpertId name)
        {
            var member = Fitting(name);
            if (member is not { State: not ExpertState.Ready, Model.IsJoined: false })
                return member;
            onUnloaded(name);
            return null;
        }
    }

    /// <summary>Whether it has a member that can answer, and no two of different families that would have to mix their tokens.</summary>
    public bool CanAnswer(EnsembleSpec ensemble) =>
        ExpertsOf(ensemble)!.Any(Replicas.CanAnswer) && (ensemble.Consensus is not null || MembersOf(ensemble).DistinctBy(e => PoolOf(e.Id)).Count() <= 1);

    public static NotReadyException StillLoading() => new("The experts are still loading. GET /mesh/experts shows their progress.", null);

    public static NotReadyException NotReady(ExpertStatus expert) => expert.MissingBytes > 0
        ? new($"The expert '{expert.Id}' is waiting for memory: {expert.Reason}", expert.Id)
        : expert.Rest is not null ? new($"The expert '{expert.Id}' cannot answer now. {expert.Reason}", expert.Id)
        : new($"The expert '{expert.Id}' is {(expert.IsAway ? "away" : expert.State.ToString().ToLowerInvariant())}{(expert.Reason is { } why ? $": {why}" : ".")}", expert.Id);

    /// <summary>Of a consensus, those that are there now, the best first.</summary>
    private IReadOnlyList<ExpertId>? ExpertsOf(EnsembleSpec? ensemble) => ensemble?.Consensus is not { } consensus ? ensemble?.Experts
        : [.. consensus.Members.OrderByDescending(member => member.Weight).Select(member => experts.Named(member.Model)?.Expert?.Id).OfType<ExpertId>()];

    private ApiException Missing(string model) => experts.NamedOrServer(model)?.Expert switch
    {
        _ when experts.Now.IsListing => StillLoading(),
        { Server.Fault: { } fault } server => ApiErrors.NoExperts($"The server '{server.Id}' cannot be asked. {fault}"),
        { } server => ApiErrors.NotFound($"'{server.Id}' is a server. Name one of its models; GET /v1/models lists them.", "model", "model_not_found"),
        _ when experts.FindNamed(model)?.Model is { } made => ApiErrors.NotFound(
            $"'{made.Name}' was made from '{made.Expert}', which the mesh does not have now. Add that model again.", "model", "model_not_found"),
        _ when experts.WithFile(model) is { Count: > 1 } alike => ApiErrors.NotFound(
            $"'{Short(model)}' can mean several models. Name one: {string.Join(", ", alike.Take(8).Select(experts.NameOf))}.",
            "model", "model_not_found"),
        _ when !experts.StoreRead.IsCompleted => ApiErrors.NoExperts(
            $"The state store has not answered since the start, so the mesh cannot tell whether it has '{Short(model)}'. Try again later."),
        _ => ApiErrors.ModelNotFound(Short(model)),
    };

    private static ApiException NoEmbeddings(ExpertStatus split) =>
        ApiErrors.Invalid("model", $"The model '{split.Id}' is split over several machines, so it gives no embeddings. Choose another model.", "model_not_supported");

    /// <summary>Null: none of them waits for machines.</summary>
    private NotReadyException? MemoryWait(IEnumerable<ExpertId> names) =>
        names.Select(experts.Find).FirstOrDefault(e => e is { MissingBytes: > 0 }) is { } waiting ? NotReady(waiting) : null;

    /// <summary>The leader comes first, so that it gets the memory where not all fit.</summary>
    /// <param name="lineup">Null: the whole family takes part.</param>
    private IEnumerable<ExpertId> NamesBy(Lineup? lineup) => lineup?.Leader is { Id: var leader }
        ? experts.Experts.Where(name => name != leader && lineup.IsMember(name)).Prepend(leader)
        : experts.Experts.Where(name => !experts.IsVariant(name));

    private ModelChoice Mixture(Lineup? lineup)
    {
        var (pool, all) = (pools.All[0], experts.Experts);
        var members = all.Count <= MemberDraw.MaxWhole ? MembersBy(lineup)
            : [.. NamesBy(lineup).Select(name => AbleOf(pool, name)).OfType<ExpertStatus>().Take(MemberDraw.MaxWhole + 1)];
        if (members.Count == 0 && MemoryWait(all) is { } waiting)
            throw waiting;
        if (members.Find(e => e.Rest is not null) is { } resting && !members.Exists(e => Replicas.IsWorthWaitingFor(e.Id)))
            throw NotReady(resting);
        if (ownMachines && members.Count == 0)
            throw ApiErrors.NoExperts("No expert runs on the mesh's own machines, and the request allows no others.");
        var isWhole = members.Count <= MemberDraw.MaxWhole;
        return new(pool, members, IsOpen: isWhole) { IsPartial = !isWhole, Lineup = lineup };
    }

    private List<ExpertId> ImageCandidates() =>
        [.. experts.Experts.Where(name => pools.Of(name) == pools.All[0] || (!experts.IsUntrusted(name) && experts.Find(name)?.Model?.Projector != ServerCards.MaybeSees))
            .OrderBy(name => pools.Of(name) != pools.All[0])];

    /// <summary>Trusted replicas come first, so that a claim to see does not win a machine everybody's images.</summary>
    private ExpertStatus? FirstThatSees(IEnumerable<ExpertId> names) => names.SelectMany(name => Replicas.Of(name))
        .Where(replica => replica.Model is { Projector: not null, EmbeddingsOnly: false } && Replicas.IsAvailable(replica) && rules.Admits(PoolOf(replica.Id), replica.Id))
        .MinBy(replica => experts.IsUntrusted(replica.Id));

    private ExpertStatus? WriterOf(ExpertId name) => Replicas.Member(name) is { Model.EmbeddingsOnly: false, State: not ExpertState.Refused } member ? member : null;

    /// <summary>Null unless it writes in that pool, at once or after a load.</summary>
    private ExpertStatus? AbleOf(ModelPool pool, ExpertId name) => WriterIn(pool, name) is { } member && Replicas.IsAvailable(member) ? member : null;

    private ExpertStatus? WriterIn(ModelPool pool, ExpertId name) => !(ownMachines && experts.IsUntrusted(name)) && pools.Of(name) == pool ? WriterOf(name) : null;

    /// <returns>It in the state of its best replica.</returns>
    private ExpertStatus Checked(ExpertStatus expert)
    {
        var member = Replicas.Member(expert.Id);
        if (member?.Model is not null && Replicas.IsWorthWaitingFor(expert.Id))
            return member;
        if (member is null && ownMachines && experts.IsUntrusted(expert.Id))
            throw ApiErrors.Invalid("model", $"The expert '{expert.Id}' runs on an untrusted machine, but the request allows only the mesh's own.", "model_not_supported");
        if (member is null && experts.IsOffline(expert.Id))
            throw ApiErrors.NoExperts($"The expert '{expert.Id}' was taken offline.");
        throw member is null || !rules.Admits(PoolOf(expert.Id), expert.Id)
            ? ApiErrors.NoExperts($"The expert '{expert.Id}' was quarantined or removed by a vote, or serves only canary sessions.")
            : NotReady(member);
    }

    private ExpertStatus Member(string name, int index)
    {
        var path = $"mesh.experts[{index}]";
        var target = experts.Named(name)
            ?? throw ApiErrors.Invalid(path, $"Invalid '{path}': there is no expert '{Short(name)}'. GET /mesh/experts lists them.", "expert_not_found");
        var expert = target.Expert ?? throw ApiErrors.Invalid(path,
            $"Invalid '{path}': '{name}' is {(target.Ensemble is null ? "the mixture of all experts" : "an ensemble")}. Name individual experts, or leave 'experts' out.");
        return Checked(expert);
    }

    /// <param name="subject">What a refusal begins with.</param>
    private ModelChoice Together(List<ExpertStatus> named, string parameter, string subject)
    {
        var members = named.Where(e => !e.Model!.EmbeddingsOnly).DistinctBy(e => e.Id).ToList();
        if (members.Count > 0 && members.TrueForAll(e => e.Rest is not null))
            throw NotReady(members[0]);
        var pool = members.Count == 0 ? pools.All[0] : PoolOf(members[0].Id);
        if (members.Find(e => PoolOf(e.Id) != pool) is { } other)
            throw ApiErrors.Invalid(parameter, $"{subject} cannot answer together: '{members[0].Id}' and '{other.Id}' are of different families.", "model_not_supported");
        return Packing.Shortage(members, 0) is var (needed, budget)
            ? throw ApiErrors.NoExperts(string.Create(CultureInfo.InvariantCulture,
                $"{subject} need {needed / 1e6:0} MB together, but the memory budget of their machine is {budget / 1e6:0} MB (Mesh__Worker__MemoryBudget)."))
            : new(pool, members);
    }

    /// <summary>Vectors of different models cannot be mixed. So it is the generalist, else an encoder, else the first, whichever of them happens to be loaded.</summary>
    private ModelChoice Embedder(EnsembleSpec? ensemble, bool ranks)
    {
        // A joined machine's encoder would read everybody's texts, so it embeds only under its own name.
        // A model that somebody adds to a server must not change the vectors of a mesh that runs its own.
        var own = experts.ListOwn().Where(e => e.Model is not { IsOnServer: true } || pools.All[0].Tokenizers is null)
            .Select(e => e.Id).Where(name => experts.ExpertOf(name) == name);
        var encoders = (ensemble?.Experts ?? own).Select(Replicas.Member).OfType<ExpertStatus>().Where(e => e.Model is { EmbeddingsOnly: true });
        // Stored vectors must stay valid when a stronger model comes into a folder.
        var pool = experts.Now.Families.FirstListed is { } first ? PoolOf(first) : pools.All[0];
        var writers = ensemble is null ? experts.Experts.Prepend(Generalist).Select(name => WriterIn(pool, name)).OfType<ExpertStatus>() : MembersOf(ensemble);
        var embedder = encoders.Where(CanAnswer).Concat(writers.Where(CanAnswer).Take(ensemble is null ? 1 : int.MaxValue))
            .OrderBy(e => e.Id != Generalist).ThenBy(e => e.Model!.Ranks != ranks).FirstOrDefault();
        if (embedder is null && writers.FirstOrDefault(e => e.Model!.IsSplit) is { } split)
            throw NoEmbeddings(split);
        if (embedder is null && encoders.Concat(writers).FirstOrDefault(e => e.Rest is not null) is { } resting)
            throw NotReady(resting);
        return embedder is null ? throw new NotReadyException("No expert is ready.", null) : new(PoolOf(embedder.Id), [embedder], IsAlone: true);

        bool CanAnswer(ExpertStatus expert) => !expert.Model!.IsSplit && Replicas.IsWorthWaitingFor(expert.Id);
    }

    private static string Short(string name) => name.Length <= 64 ? name : name[..64] + "...";
}
