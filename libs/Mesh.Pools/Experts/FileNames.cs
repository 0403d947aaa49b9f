using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Experts;

/// <summary>The names that experts have from their files. They never take another name of a model.</summary>
internal static class FileNames
{
    /// <summary>For the experts whose ids were made of their files' names, and lost something of them: 1.7B would read as 7B.</summary>
    public static Dictionary<ExpertId, string> Readable(IReadOnlyList<ExpertSpec> wanted, IReadOnlyList<EnsembleSpec> ensembles)
    {
        var taken = wanted.SelectMany(spec => spec.Aliases.Append(spec.GivenName).Append(spec.Id.Value))
            .Concat(ensembles.SelectMany(one => one.Aliases.Append(one.Name))).Append(ModelLookup.Mixture).Append("")
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return wanted.Where(IsNamedAfterFile).Select(spec => (spec.Id, Name: FileStem.Readable(FileStem.Of(spec.ModelPath))))
            .Where(one => taken.Add(one.Name)).ToDictionary();
    }

    /// <summary>The experts with a file of that name, in any case, or else of that name and a quantization.</summary>
    public static IReadOnlyList<ExpertId> Find(string name, ReplicaSnapshot now)
    {
        var asked = FileStem.OfName(name);
        // An adapter makes another model of the file, and an untrusted machine gives no name a meaning.
        var rows = now.All.Where(row => row is { IsUntrusted: false, IsHost: false, Spec.Adapters.Count: 0 })
            .Where(row => now.Groups.ExpertOf(row.Id.Name) == row.Id.Name && !now.Wanted.OnTrial.Contains(row.Id.Name)).ToList();
        var whole = rows.FindAll(row => StemsOf(row).Any(stem => IsAsked(stem, row)));
        var found = whole.Count > 0 ? Preferred(Preferred(whole, row => !now.Wanted.Bundled.Contains(row.Expert)), row => IsNamedAfterFile(row.Spec))
            : rows.FindAll(row => StemsOf(row).Any(stem => IsAsked(FileStem.WithoutQuantization(stem), row)));
        return [.. Preferred(found, row => !row.IsJoined).Select(row => row.Id.Name)];

        bool IsAsked(string stem, Replica row) => Is(stem, row.IsJoined ? asked.Replace('.', '-') : asked) || Is(FileStem.Readable(stem), asked);

        static bool Is(string stem, string asked) => stem.Length > 0 && stem.Equals(asked, StringComparison.OrdinalIgnoreCase);

        static List<Replica> Preferred(List<Replica> all, Predicate<Replica> isBetter) => all.Exists(isBetter) ? all.FindAll(isBetter) : all;
    }

    /// <summary>Only its worker knows which file a repository's name means. A joined machine tells no path, only the id made of it.</summary>
    public static IEnumerable<string> StemsOf(Replica row) => row.Source switch
    {
        { IsOnServer: true } or { Kind: SourceKind.Server } => [],
        { Machine: { } machine } => row.Id.Name.Value.Split($"{machine}.", 2).Skip(1),
        { Kind: SourceKind.Hub } when row.Observed.HubFile is { } file => [FileStem.Of(row.Spec.ModelPath), FileStem.OfName(file)],
        _ => [FileStem.Of(row.Spec.ModelPath)],
    };

    /// <summary>By the first member's file or name. Null until its header is read.</summary>
    public static MakerAdvice? AdviceFor(IReadOnlyList<ExpertStatus> members, ExpertDirectory experts) =>
        members is [{ Model: not null } first, ..] && experts.Now.Find(new(first.Id)) is { } row
            ? StemsOf(row).Append(experts.NameOf(first.Id)).Select(MakerAdvice.For).FirstOrDefault(advice => advice is not null)
            : null;

    /// <summary>As the first member's entry says, or else its maker.</summary>
    public static bool ThinksUnasked(IReadOnlyList<ExpertStatus> members, ExpertDirectory experts) =>
        (members is [var first, ..] ? experts.ThinksUnasked(first.Id) : null) ?? AdviceFor(members, experts)?.ThinksUnasked ?? true;

    private static bool IsNamedAfterFile(ExpertSpec spec) =>
        spec is { Source.Kind: SourceKind.File or SourceKind.Hub, GivenName: null } && spec.Id == ModelCatalog.FromFile(spec.ModelPath).Id;
}
