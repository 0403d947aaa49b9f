using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Mesh.Contracts.Experts;

namespace Mesh.Governance.Configurations;

/// <summary>
/// The adapter for formats 10 to 21, which store <see cref="VotedSettings"/> as promotions that expired in 1970.
/// Verifying a stored ledger recomputes each version and compares its bytes, so the order and the evictions here must never change.
/// </summary>
/// <remarks>
/// A memory is its hash, and <c>alone</c> is a hash of ones or zeros. The rest are ASCII words, separated and padded by spaces,
/// that fill the hashes of <c>voters-0</c>, <c>voters-1</c>, <c>models-0</c> and so on. A word of the models is
/// <c>EXPERT:KEEP_ALIVE:CONTEXT:CACHE_TYPE:MACHINE,MACHINE</c>, or <c>ENSEMBLE=EXPERT,EXPERT</c> with the name escaped as in a URL.
/// </remarks>
internal static class LegacyForm
{
    private const string Memory = "memory", Alone = "alone", Voters = "voters-", Models = "models-";
    private const int HashBytes = 32, MaxPieces = LabelSettings.MostPromotions - 4;
    private static readonly LabelSettings None = new();

    /// <summary>Routers read the settings for every request.</summary>
    private static readonly ConditionalWeakTable<LabelSettings, VotedSettings> Decoded = [];

    public static VotedSettings Read(LabelSettings? labels) => Decoded.GetValue(labels ?? None, Decode);

    public static Promotion[] PromotionsIn(LabelSettings? labels) => [.. All(labels).Where(p => KindOf(p) is null)];

    /// <summary>
    /// The first change to these settings or to the promotions moves a mesh to typed fields, and there is no way back (format 47).
    /// </summary>
    /// <param name="isReplay">For a stored entry, which kept the old form while that could hold the result.</param>
    public static MeshConfiguration Apply(MeshConfiguration before, Func<MeshConfiguration, MeshConfiguration> change, bool isReplay)
    {
        var after = change(before);
        if (before.Voted is not null || ((isReplay || after.Labels == before.Labels) && Fits(after)))
            return after;
        var voted = before.Settings.WithModels(before.Tunings, before.EnsembleVoters);
        return change(before with { Voted = voted, Labels = LabelSettings.Of(before.Promotions) });
    }

    /// <summary>Whether its own form has room for its settings.</summary>
    public static bool Fits(MeshConfiguration configuration) => configuration.Voted is null
        ? All(configuration.Labels).Count(p => KindOf(p) is Voters or Models) <= MaxPieces
        : ConfigurationCheck.Faults(configuration).Count == 0;

    public static LabelSettings? WithMemories(LabelSettings? labels, IEnumerable<string> hashes) =>
        LabelSettings.Of([.. Without(labels, Memory), .. hashes.Select(hash => new Promotion(hash, Memory, 1))]);

    public static LabelSettings? WithAlone(LabelSettings? labels, bool? isAllowed) =>
        Read(labels).Alone == isAllowed ? labels : With(labels, Alone, isAllowed is { } voted ? [AloneOf(voted)] : []);

    public static LabelSettings? WithVoters(LabelSettings? labels, IEnumerable<ExpertId> voters) =>
        WithWords(labels, Voters, voters.Select(id => id.Value));

    public static LabelSettings? WithModels(LabelSettings? labels, VotedSettings source)
    {
        var ensembles = source.EnsembleVoters.Select(e => $"{Uri.EscapeDataString(e.Key)}={string.Join(',', e.Value)}");
        string[] words = [.. source.Tunings.Select(WordOf).Concat(ensembles).Order(StringComparer.Ordinal)];
        return words.SequenceEqual(Words(labels, Models)) ? labels : WithVoters(WithWords(labels, Models, words), Read(labels).Voters);
    }

    /// <summary>Serves both forms. If the list is full, the promotion that expires first makes room.</summary>
    public static LabelSettings? WithPromotion(LabelSettings? labels, Promotion added)
    {
        var others = Without(labels, Memory).Where(p => KindOf(p) is Alone or Models || p with { Until = added.Until } != added).ToList();
        if (others.Count >= LabelSettings.MostPromotions)
            others.Remove(others.Where(p => KindOf(p) is null).MinBy(p => p.Until)!);
        return LabelSettings.Of([.. others, added, .. Only(labels, Memory)]);
    }

    public static void Check(Faults faults, LabelSettings labels, bool isTyped)
    {
        faults.Unless(!labels.IsEmpty, "The section 'labels' cannot be empty; leave it out instead.");
        faults.Unless(!isTyped || labels.Promotions.All(p => KindOf(p) is null), "With a section 'voted', 'labels' can hold no settings.");
        VotedSettings.CheckMemories(faults, [.. Only(labels, Memory).Select(p => p.Hash)]);
        LabelSettings.Of([.. Without(labels, Memory)])?.Check(faults);
    }

    private static VotedSettings Decode(LabelSettings labels)
    {
        var (tunings, ensembles) = (new List<ModelTuning>(), new Dictionary<string, IReadOnlyList<ExpertId>>());
        foreach (var word in Words(labels, Models))
            if (word.Split('=') is [var ensemble, var voters])
                ensembles[Uri.UnescapeDataString(ensemble)] = IdsOf(voters.Split(','));
            else if (word.Split(':') is [var name, var keepAlive, var context, var cache, var machines, ..] && ExpertId.TryParse(name, out var id))
                tunings.Add(new(id)
                {
                    KeepAliveSeconds = NumberOf(keepAlive),
                    ContextLength = NumberOf(context),
                    CacheType = cache.Length == 0 ? null : cache,
                    Machines = machines.Length == 0 ? null : machines.Split(','),
                });
        return new()
        {
            Voters = IdsOf(Words(labels, Voters)),
            EnsembleVoters = ensembles,
            Tunings = tunings,
            SharedMemories = [.. Only(labels, Memory).Select(p => p.Hash)],
            Alone = Only(labels, Alone).FirstOrDefault()?.Equals(AloneOf(true)),
        };
    }

    /// <summary>Null for a real promotion, which expires after it was proposed.</summary>
    private static string? KindOf(Promotion promotion) => promotion switch
    {
        { Until: not 1 } => null,
        { Purpose: Memory or Alone } => promotion.Purpose,
        _ => Array.Find([Voters, Models], kind => promotion.Purpose.StartsWith(kind, StringComparison.Ordinal)),
    };

    private static IReadOnlyList<Promotion> All(LabelSettings? labels) => labels?.Promotions ?? [];

    private static IEnumerable<Promotion> Only(LabelSettings? labels, string kind) => All(labels).Where(p => KindOf(p) == kind);

    private static IEnumerable<Promotion> Without(LabelSettings? labels, string kind) => All(labels).Where(p => KindOf(p) != kind);

    private static LabelSettings? With(LabelSettings? labels, string kind, Promotion[] pieces)
    {
        var room = LabelSettings.MostPromotions - pieces.Length - Without(labels, kind).Count(p => KindOf(p) is not (null or Memory));
        var evicted = PromotionsIn(labels).OrderByDescending(p => p.Until).Skip(room);
        return LabelSettings.Of([.. pieces, .. Without(labels, kind).Except(evicted)]);
    }

    private static LabelSettings? WithWords(LabelSettings? labels, string kind, IEnumerable<string> words)
    {
        var pieces = string.Join(' ', words).Chunk(HashBytes).Select(piece => Encoding.ASCII.GetBytes(new string(piece).PadRight(HashBytes)));
        return With(labels, kind, [.. pieces.Select((piece, i) => new Promotion(Convert.ToHexStringLower(piece), $"{kind}{i}", 1))]);
    }

    private static string[] Words(LabelSettings? labels, string kind) =>
        string.Concat(Only(labels, kind).Select(piece => Encoding.ASCII.GetString(Convert.FromHexString(piece.Hash))))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static Promotion AloneOf(bool isAllowed) => new(new(isAllowed ? '1' : '0', 64), Alone, 1);

    private static ExpertId[] IdsOf(string[] names) => [.. names.Where(name => ExpertId.TryParse(name, out _)).Select(ExpertId.Parse)];

    private static string WordOf(ModelTuning tuning) => string.Create(CultureInfo.InvariantCulture,
        $"{tuning.Expert}:{tuning.KeepAliveSeconds}:{tuning.ContextLength}:{tuning.CacheType}:{string.Join(',', tuning.Machines ?? [])}");

    private static int? NumberOf(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
