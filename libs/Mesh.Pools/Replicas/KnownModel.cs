using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>What a replica was when it could last be read. It stands in after a restart, while the file or the machine is missing (format 34).</summary>
public sealed record KnownModel(ExpertId Id)
{
    /// <summary>They are stored as one value, which must stay small.</summary>
    private const int MaxKnown = 1024;

    /// <summary>Of a worker's expert. It never comes from a machine.</summary>
    public string? Digest { get; init; }

    /// <summary>The names of the files that <see cref="Digest"/> is of. A restore changes their folders.</summary>
    public string? Files { get; init; }

    /// <summary>The <see cref="WeightsFile.Id"/> that <see cref="Digest"/> is of.</summary>
    public string? Stamp { get; init; }

    /// <summary>Of a trusted machine's model.</summary>
    public ExpertId? ReplicaOf { get; init; }

    /// <inheritdoc cref="ModelCard.OwnName"/>
    public string? OwnName { get; init; }

    /// <summary>What to remember now. Entries without a row stay, because machines get their rows some time after a start.</summary>
    internal static List<KnownModel> After(IEnumerable<Replica> rows, ReplicaGroups groups, IReadOnlyDictionary<ExpertId, KnownModel> before)
    {
        var all = rows.ToList();
        return [.. all.Select(row => Of(row, groups, before.GetValueOrDefault(row.Id.Name))).OfType<KnownModel>()
            .Concat(before.Values.ExceptBy(all.Select(row => row.Id.Name), known => known.Id)).Take(MaxKnown)];
    }

    /// <summary>The digest of a worker's expert that lacks its files. Null: it has them, or they were others.</summary>
    internal string? LostDigestOf(Replica row) => row is { IsJoined: false, Card: null } && Files == FilesOf(row.Spec)
        && (row.Source.Kind == SourceKind.Hub ? row.State is ReplicaState.Downloading or ReplicaState.Refused
            : row.State == ReplicaState.Refused && LostModel.IsReason(row.Observed.Reason)) ? Digest : null;

    private static KnownModel? Of(Replica row, ReplicaGroups groups, KnownModel? old) => row switch
    {
        { IsUntrusted: true } or { IsOnServer: true } or { IsHost: true } or { Spec.ReplicaOf: not null } => null,
        { Card: null } => old,
        { IsJoined: true } when groups.IsUndecided(row.Id.Name) => old,
        { IsJoined: true } => OfMachine(row, groups.ExpertOf(row.Id.Name)),
        { Digest.Length: > 0 } => new(row.Id.Name) { Digest = row.Digest, Files = FilesOf(row.Spec), Stamp = row.Card.Weights?.Id },
        // A file is hashed only while a machine's model looks like it. Until then, a changed one has no digest.
        _ => old?.Stamp == row.Card.Weights?.Id && old?.Files == FilesOf(row.Spec) ? old : null,
    };

    private static KnownModel? OfMachine(Replica row, ExpertId expert) => expert == row.Id.Name && row.Card!.OwnName is null ? null
        : new(row.Id.Name) { ReplicaOf = expert == row.Id.Name ? null : expert, OwnName = row.Card!.OwnName };

    private static string FilesOf(ExpertSpec spec) => string.Join('/', spec.Adapters.Select(adapter => NameOf(adapter.Path))
        .Prepend(spec.Source.Kind == SourceKind.Hub ? spec.ModelPath : NameOf(spec.ModelPath)));

    /// <summary>The path may be of another operating system.</summary>
    private static string NameOf(string path) => path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..];
}
