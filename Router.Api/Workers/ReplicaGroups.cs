using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Router.Api.Workers;

/// <summary>
/// Which replicas are one expert, at one moment. A joined machine's model is a replica of the first expert with the same files. The mesh's workers come first and untrusted
/// machines last, so no stranger takes over the name or the vote of one's own model. Two entries of a catalogue stay two experts, on a machine too.
/// </summary>
internal sealed class ReplicaGroups
{
    private readonly Dictionary<ExpertId, Group> _groups = [];
    private readonly HashSet<ExpertId> _onlyByName = [], _undecided = [];
    private readonly Dictionary<ExpertPeer, ExpertPeer> _peers = [];

    /// <summary>Without any experts.</summary>
    public ReplicaGroups()
    {
    }

    /// <param name="all">In the order of the catalogue.</param>
    /// <param name="untrusted">The names of the replicas on untrusted machines.</param>
    /// <param name="sharesOwn">See <see cref="Settings.RegistryOptions.UntrustedReplicas"/>.</param>
    /// <param name="before">A peer that has not changed stays the same object.</param>
    public ReplicaGroups(IReadOnlyList<ExpertSupervisor> all, IReadOnlySet<ExpertId> untrusted, bool sharesOwn, OwnDigests digests, ReplicaGroups before)
    {
        var joined = all.Where(e => e.IsJoined).OrderBy(e => untrusted.Contains(e.Spec.Id)).ToList();
        var brought = joined.Select(e => e.Card).Where(card => card?.Digest is not null).Select(card => ModelTraits.Of(card!)).ToHashSet();
        var (byDigest, unread) = (new Dictionary<(string, ModelTraits), List<Group>>(), new Dictionary<ModelTraits, Group>());
        foreach (var own in all.Where(e => !e.IsJoined))
        {
            if (own.Spec.ReplicaOf is { } first && _groups.TryGetValue(first, out var group))
            {
                Add(group, own);
                continue;
            }
            group = Add(new(own.Spec.Id), own);
            if (own.Card is not { } card || ModelTraits.Of(card) is var traits && !brought.Contains(traits))
                continue;
            if (digests.Of(own, card) is not { } digest)
                unread.TryAdd(traits, group);
            else if (digest.Length > 0)
                Alike(digest, traits).Add(group);
        }
        foreach (var replica in joined)
        {
            var (name, machine) = (replica.Spec.Id, replica.Spec.ModelPath);
            if (replica.Card is not { Digest: { } digest } card)
            {
                Add(new(name), replica);
                continue;
            }
            var (traits, alike) = (ModelTraits.Of(card), Alike(digest, ModelTraits.Of(card)));
            var same = alike.Find(group => !group.Machines.Contains(machine));
            var group = Add(same ?? unread.GetValueOrDefault(traits) ?? new(name), replica);
            group.Machines.Add(machine);
            if (group.Expert == name)
                alike.Add(group);
            // While a worker still reads its files, a model that may be the same gets no vote.
            else if (same is null)
                _undecided.Add(name);
            else if (!sharesOwn && untrusted.Contains(name) && !untrusted.Contains(group.Expert))
                _onlyByName.Add(name);
        }
        Experts = [.. all.Select(e => e.Spec.Id).Where(name => ExpertOf(name) == name)];
        foreach (var peer in all.Select(e => e.Peer).OfType<ExpertPeer>())
            _peers[peer] = Renamed(before._peers.GetValueOrDefault(peer, peer));

        List<Group> Alike(string digest, ModelTraits traits) => byDigest.GetValueOrDefault((digest, traits)) ?? (byDigest[(digest, traits)] = []);
    }

    /// <inheritdoc cref="Mesh.Pools.Experts.IExpertDirectory.Experts"/>
    public IReadOnlyList<ExpertId> Experts { get; } = [];

    public ExpertId ExpertOf(ExpertId name) => _groups.GetValueOrDefault(name)?.Expert ?? name;

    public IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => _groups.GetValueOrDefault(name) is { } group && group.Expert == name ? group.Replicas : [name];

    public IReadOnlyList<ExpertId> ServingReplicasOf(ExpertId name) =>
        _groups.GetValueOrDefault(name) is { } group && group.Expert == name ? group.Serving ??= group.Replicas.FindAll(replica => !IsOnlyByName(replica)) : [name];

    public bool IsOnlyByName(ExpertId name) => _onlyByName.Contains(name) || IsUndecided(name);

    /// <inheritdoc cref="Mesh.Pools.Experts.IExpertDirectory.IsUndecided"/>
    public bool IsUndecided(ExpertId name) => _undecided.Contains(name);

    /// <summary>With its expert's name. Null: it is not ready, or has become so since.</summary>
    public ExpertPeer? PeerOf(ExpertSupervisor replica) => replica.Peer is { } peer ? _peers.GetValueOrDefault(peer) : null;

    private Group Add(Group group, ExpertSupervisor replica)
    {
        group.Replicas.Add(replica.Spec.Id);
        return _groups[replica.Spec.Id] = group;
    }

    private ExpertPeer Renamed(ExpertPeer peer) => (ExpertOf(peer.Replica.Name), IsOnlyByName(peer.Replica.Name)) is var (expert, onlyByName)
        && (expert, onlyByName) != (peer.Id, peer.OnlyByName)
        ? new(peer.Card, peer.Channel) { Id = expert, OnlyByName = onlyByName, Load = peer.Load, Standing = peer.Standing, Host = peer.Host }
        : peer;

    private sealed class Group(ExpertId expert)
    {
        public ExpertId Expert => expert;

        public List<ExpertId> Replicas { get; } = [];

        public List<ExpertId>? Serving { get; set; }

        public HashSet<string> Machines => field ??= [];
    }
}

/// <summary>What the header says and all replicas of an expert agree in. A machine that claims the same digest and differs in these would be asked in other tokens.</summary>
internal readonly record struct ModelTraits(long Parameters, int VocabularySize, string Tokenizer, string? TokenizerFile, string? PromptFormat, bool EmbeddingsOnly, bool Ranks)
{
    public static ModelTraits Of(ModelCard card) =>
        new(card.Parameters, card.VocabularySize, card.TokenizerFingerprint, card.TokenizerFile, card.PromptFormat, card.EmbeddingsOnly, card.Ranks);
}
