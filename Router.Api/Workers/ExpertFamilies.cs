using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

/// <summary>
/// Sorts the experts into families by their headers. The default family is that of the first expert that writes text, in the order of the catalogue, however late it
/// is loaded. One thread at a time may update it.
/// </summary>
/// <param name="grace">How long an earlier expert whose header is not read keeps a later one from standing in for it.</param>
internal sealed class ExpertFamilies(TimeSpan grace, TimeProvider time) : IExpertFamilies
{
    /// <summary>Families without experts are kept, with their pools, for experts that come back. A joined machine could invent any number of them.</summary>
    private const int MaxEmpty = 16;

    private readonly OrderedDictionary<string, ExpertFamily> _known = [];
    private volatile Snapshot _now = new([new("")], []);
    private ExpertFamily? _given;
    private long? _waitingSince;
    private bool _hasStandIn;
    private (ExpertId?, string?, bool)[] _leaders = [];

    public event Action? Changed;

    public IReadOnlyList<IExpertFamily> All => _now.All;

    public IExpertFamily? Of(ExpertId expert) => _now.ByExpert.GetValueOrDefault(expert);

    /// <summary>Makes the family of this tokenizer the default one for good.</summary>
    public void Give(ModelCard card) =>
        _known[KeyOf(card)] = _given = new(KeyOf(card), new() { Id = ExpertId.Parse("mesh"), State = ExpertState.Ready, Model = card });

    /// <param name="experts">In the order of the catalogue.</param>
    /// <param name="isComplete">False while the catalogue itself is still to come.</param>
    public void Update(IReadOnlyList<ExpertSupervisor> experts, IReadOnlySet<ExpertId> offline, ReplicaGroups groups, bool isComplete)
    {
        var byExpert = new Dictionary<ExpertId, ExpertFamily>();
        var usable = experts.Where(e => e.Status.State != ExpertState.Refused).ToList();
        // One that brings no tokenizer can only join a family that is there.
        foreach (var expert in usable.Where(e => e.Card is not null).OrderBy(e => !e.HasTokenizer))
            if (FamilyOf(expert, usable, byExpert) is { } family)
                byExpert[expert.Spec.Id] = family;
        var members = usable.Where(e => byExpert.ContainsKey(e.Spec.Id)).ToLookup(e => byExpert[e.Spec.Id]);
        // An expert whose first replica is refused lives on in its others.
        foreach (var (replica, family) in byExpert.Where(known => !byExpert.ContainsKey(groups.ExpertOf(known.Key))).ToArray())
            byExpert.TryAdd(groups.ExpertOf(replica), family);
        var (old, first) = (_now, _given ?? (isComplete ? Elect(usable, byExpert) : null) ?? _now.All[0]);
        foreach (var family in _known.Values)
            family.Update([.. members[family]], offline, groups);
        foreach (var empty in _known.Values.Where(family => family != first && !members.Contains(family)).SkipLast(MaxEmpty).ToArray())
            _known.Remove(empty.Key);

        _now = new([first, .. members.Select(group => group.Key).Where(family => family != first)], byExpert);
        (var leaders, _leaders) = (_leaders, [.. _now.All.Select(f => f.Leader).Select(e => (e?.Id, e?.Model?.PromptFormat, e is not null && TokenizerSource.IsProven(e)))]);
        if (!old.All.SequenceEqual(_now.All) || !old.ByExpert.SequenceEqual(byExpert) || !leaders.SequenceEqual(_leaders))
            Changed?.Invoke();
    }

    private static string KeyOf(ModelCard card) => card.Family ?? card.OrdinaryTokens ?? card.TokenizerFingerprint;

    private ExpertFamily? FamilyOf(ExpertSupervisor expert, List<ExpertSupervisor> all, Dictionary<ExpertId, ExpertFamily> placed)
    {
        var card = expert.Card!;
        // A worker of an earlier release names no family, only its hashes.
        if (card.Family is null && all.Find(e => placed.ContainsKey(e.Spec.Id) && IsAlike(e.Card!)) is { } relative)
            return placed[relative.Spec.Id];
        if (_given is not null && IsAlike(_given.Leader!.Model!))
            return _given;
        if (!expert.HasTokenizer)
            return null;
        _known.TryAdd(KeyOf(card), new(KeyOf(card)));
        return _known[KeyOf(card)];

        bool IsAlike(ModelCard other) => other.TokenizerFingerprint == card.TokenizerFingerprint || (card.OrdinaryTokens is { } own && own == other.OrdinaryTokens);
    }

    /// <returns>Null: it stays as it is.</returns>
    private ExpertFamily? Elect(List<ExpertSupervisor> usable, Dictionary<ExpertId, ExpertFamily> byExpert)
    {
        if (usable.Find(e => e.Card is { EmbeddingsOnly: false } && byExpert.ContainsKey(e.Spec.Id)) is not { } writer)
            return null;
        // Not by its card, which may have come since the families were sorted.
        var unread = usable.TakeWhile(e => e != writer).Where(e => !e.IsJoined && !byExpert.ContainsKey(e.Spec.Id)).ToList();
        if (unread.Count == 0)
            (_waitingSince, _hasStandIn) = (null, false);
        // A download ends, but a hub that cannot be reached may stay so. Another's machine never stands in.
        else if (!_hasStandIn && (writer.IsJoined || time.GetElapsedTime(_waitingSince ??= time.GetTimestamp()) < grace || unread.Exists(e => e.Status.IsDownloading)))
            return null;
        else
            _hasStandIn = true;
        return byExpert[writer.Spec.Id];
    }

    private sealed record Snapshot(IReadOnlyList<ExpertFamily> All, Dictionary<ExpertId, ExpertFamily> ByExpert);
}
