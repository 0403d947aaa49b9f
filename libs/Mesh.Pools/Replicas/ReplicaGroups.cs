using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Pools.Replicas;

/// <summary>
/// Which replicas are one expert, at one moment. A joined machine's model is a replica of the first expert with the same files. The mesh's workers come first and untrusted
/// machines last, so none of them takes over the name or the vote of one's own model. Two entries of a catalogue stay two experts, on a machine too.
/// </summary>
public sealed class ReplicaGroups
{
    private readonly Dictionary<ExpertId, Group> _groups = [];
    private readonly HashSet<ExpertId> _onlyByName = [], _undecided = [];
    private readonly Dictionary<ExpertPeer, ExpertPeer> _peers = [];
    private readonly Dictionary<string, ExpertId> _byServerName = [];
    private readonly Dictionary<ExpertId, string> _lost = [];

    /// <summary>Without any experts.</summary>
    internal ReplicaGroups()
    {
    }

    /// <param name="all">In the order of the catalogue.</param>
    /// <param name="sharesOwn">See <see cref="ReplicaOptions.UntrustedReplicas"/>.</param>
    /// <param name="before">A peer that has not changed stays the same object.</param>
    /// <param name="onTrial">No machine's model becomes a replica of these, since users could no longer ask it.</param>
    /// <param name="known">See <see cref="WantedReplicas.Known"/>.</param>
    internal ReplicaGroups(
        IReadOnlyList<Replica> all, bool sharesOwn, ReplicaGroups before, IReadOnlySet<ExpertId>? onTrial = null,
        IReadOnlyDictionary<ExpertId, KnownModel>? known = null)
    {
        var joined = all.Where(row => row is { IsJoined: true, IsOnServer: false }).OrderBy(row => row.IsUntrusted).ToList();
        var brought = joined.Select(row => row.Card).Where(card => card?.Digest is not null).Select(card => ModelTraits.Of(card!)).ToHashSet();
        var (byDigest, unread) = (new Dictionary<(string, ModelTraits), List<Group>>(), new Dictionary<ModelTraits, List<Group>>());
        foreach (var own in all.Where(row => row is { IsJoined: false, IsOnServer: false }))
        {
            if (own.Spec.ReplicaOf is { } first && _groups.TryGetValue(first, out var group))
            {
                Add(group, own);
                continue;
            }
            group = Add(new(own), own);
            if (known?.GetValueOrDefault(own.Id.Name)?.LostDigestOf(own) is { } lost)
            {
                // The worker has no header to compare, so only a trusted machine's counts.
                _lost[own.Id.Name] = lost;
                foreach (var held in joined.Where(row => !row.IsUntrusted && row.Card?.Digest == lost).Select(row => ModelTraits.Of(row.Card!)).Distinct())
                    Alike(lost, held).Add(group);
            }
            if (onTrial?.Contains(own.Expert) == true || own.Card is not { } card || ModelTraits.Of(card) is var traits && !brought.Contains(traits))
                continue;
            Compared.Add(own.Id);
            if (own.Digest is not { } digest)
                unread[traits] = [.. unread.GetValueOrDefault(traits, []), group];
            else if (digest.Length > 0)
                Alike(digest, traits).Add(group);
        }
        foreach (var row in joined)
        {
            if (row.Card is not { Digest: { } digest } card)
            {
                // It cannot answer before it has told its digest. Until then it stays where it was listed.
                var former = row is { IsUntrusted: false, Card: null, State: ReplicaState.Away or ReplicaState.Inspecting }
                    && known?.GetValueOrDefault(row.Id.Name)?.ReplicaOf is { } expert ? _groups.GetValueOrDefault(expert) : null;
                Add(former ?? new(row), row);
                continue;
            }
            var (traits, alike) = (ModelTraits.Of(card), Alike(digest, ModelTraits.Of(card)));
            // Of two entries with the same files, a machine's copy serves the one that it is named after.
            var unreadNamesake = unread.GetValueOrDefault(traits)?.Find(group => IsNamedAfter(row, group));
            var same = alike.Where(group => unreadNamesake is null && !group.Machines.Contains(row.Source))
                .MaxBy(group => IsNamedAfter(row, group));
            var group = Add(same ?? unreadNamesake ?? unread.GetValueOrDefault(traits)?[0] ?? new(row), row);
            group.Machines.Add(row.Source);
            if (group.Expert == row.Id.Name)
                alike.Add(group);
            // While a worker still reads its files, a model that may be the same gets no vote.
            else if (same is null)
                _undecided.Add(row.Id.Name);
            // Without the worker's file, no audit could check an untrusted machine's claim.
            else if ((!sharesOwn || _lost.ContainsKey(group.Expert)) && row.IsUntrusted && !group.IsUntrusted)
                _onlyByName.Add(row.Id.Name);
        }
        foreach (var namesakes in all.Where(row => row.IsOnServer).OrderBy(row => row.IsUntrusted).GroupBy(row => ServerNames.KeyOf(row.Source.ServerModel!)))
            AddServerModels(namesakes, sharesOwn);
        Experts = [.. all.Where(row => !row.IsHost).Select(row => row.Id.Name).Where(name => ExpertOf(name) == name)];
        foreach (var peer in all.Select(row => row.Peer).OfType<ExpertPeer>())
            _peers[peer] = Renamed(before._peers.GetValueOrDefault(peer, peer));

        List<Group> Alike(string digest, ModelTraits traits) => byDigest.GetValueOrDefault((digest, traits)) ?? (byDigest[(digest, traits)] = []);
    }

    /// <summary>The names of the experts, without their further replicas, in order of registration. It is another list after every change of a state.</summary>
    public IReadOnlyList<ExpertId> Experts { get; } = [];

    /// <summary>The workers' experts that lack their files, with the digests that those had. Trusted machines with the same files answer for them.</summary>
    public IReadOnlyDictionary<ExpertId, string> Lost => _lost;

    /// <summary>The workers' replicas that need a digest. A worker has to read its whole file for one, so only those that look like a machine's model are asked.</summary>
    internal List<ReplicaId> Compared { get; } = [];

    /// <summary>The expert that the replica of this name is a copy of. Any other name is given back.</summary>
    public ExpertId ExpertOf(ExpertId name) => _groups.GetValueOrDefault(name)?.Expert ?? name;

    /// <summary>All replicas of an expert, its first one first and those on untrusted machines last. For the name of a further replica, that one alone.</summary>
    public IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => _groups.GetValueOrDefault(name) is { } group && group.Expert == name ? group.Replicas : [name];

    /// <summary>The replicas that a request for this name may get.</summary>
    public IReadOnlyList<ExpertId> ServingReplicasOf(ExpertId name) =>
        _groups.GetValueOrDefault(name) is { } group && group.Expert == name ? group.Serving ??= group.Replicas.FindAll(replica => !IsOnlyByName(replica)) : [name];

    /// <inheritdoc cref="ExpertPeer.OnlyByName"/>
    public bool IsOnlyByName(ExpertId name) => _onlyByName.Contains(name) || IsUndecided(name);

    /// <summary>A worker still hashes a model that may have the same files. Until then the replica counts as one of that expert, and answers only by name.</summary>
    public bool IsUndecided(ExpertId name) => _undecided.Contains(name);

    /// <summary>The expert that servers call so. An untrusted machine gives no name a meaning.</summary>
    public ExpertId? OfServerName(string model) => _byServerName.TryGetValue(ServerNames.KeyOf(model), out var expert) ? expert : null;

    /// <summary>The row's peer, with its expert's name. Null: the row is not connected.</summary>
    internal ExpertPeer? PeerOf(Replica row) => row.Peer is { } peer ? _peers[peer] : null;

    private static bool IsNamedAfter(Replica row, Group group) => row.Id.Name.Value == $"{row.Source.Machine}.{group.Expert}";

    /// <summary>Servers tell no hash that they share. So models of one name are one expert, unless their sizes show that they differ.</summary>
    private void AddServerModels(IGrouping<string, Replica> namesakes, bool sharesOwn)
    {
        const double Tolerance = 0.02;
        var known = new List<(Group Group, long Parameters)>();
        foreach (var row in namesakes)
        {
            var size = row.Card?.Parameters ?? 0;
            var at = known.FindIndex(one => one.Parameters == 0 || size == 0 || Math.Abs(one.Parameters - size) <= size * Tolerance);
            var group = Add(at < 0 ? new(row) : known[at].Group, row);
            if (at < 0)
                known.Add((group, size));
            else if (known[at].Parameters == 0)
                known[at] = (group, size);
            if (!row.IsUntrusted)
                _byServerName.TryAdd(namesakes.Key, group.Expert);
            // No audit can check its claim, so by default it does not answer for another untrusted machine either.
            else if (at >= 0 && !sharesOwn)
                _onlyByName.Add(row.Id.Name);
        }
    }

    private Group Add(Group group, Replica row)
    {
        group.Replicas.Add(row.Id.Name);
        return _groups[row.Id.Name] = group;
    }

    private ExpertPeer Renamed(ExpertPeer peer) => (ExpertOf(peer.Replica.Name), IsOnlyByName(peer.Replica.Name)) is var (expert, onlyByName)
        && (expert, onlyByName) != (peer.Id, peer.OnlyByName)
        ? new(peer.Card, peer.Channel) { Id = expert, OnlyByName = onlyByName, Load = peer.Load, Standing = peer.Standing, Host = peer.Host }
        : peer;

    private sealed class Group(Replica first)
    {
        public ExpertId Expert { get; } = first.Id.Name;

        public bool IsUntrusted { get; } = first.IsUntrusted;

        public List<ExpertId> Replicas { get; } = [];

        public List<ExpertId>? Serving { get; set; }

        public HashSet<ModelSource> Machines => field ??= [];
    }
}

/// <summary>What the header says and all replicas of an expert agree in. A machine that claims the same digest and differs in these would be asked in other tokens.</summary>
internal readonly record struct ModelTraits(long Parameters, int VocabularySize, string Tokenizer, string? TokenizerFile, string? PromptFormat, bool EmbeddingsOnly, bool Ranks)
{
    public static ModelTraits Of(ModelCard card) =>
        new(card.Parameters, card.VocabularySize, card.TokenizerFingerprint, card.TokenizerFile, card.PromptFormat, card.EmbeddingsOnly, card.Ranks);
}
