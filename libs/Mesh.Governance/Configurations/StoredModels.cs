using System.Globalization;
using Mesh.Contracts.Experts;

namespace Mesh.Governance.Configurations;

/// <summary>
/// The words of <see cref="StoredWords.Models"/>. A tuning is <c>EXPERT:KEEP_ALIVE:CONTEXT:CACHE_TYPE:MACHINE,MACHINE</c>, where any
/// setting may be empty. An ensemble's voters are <c>NAME=EXPERT,EXPERT</c>, with the name escaped as in a URL.
/// </summary>
internal static class StoredModels
{
    public static string[] Write(IEnumerable<ModelTuning> tunings, IReadOnlyDictionary<string, IReadOnlyList<ExpertId>> ensembles) =>
    [
        .. tunings.Where(tuning => !tuning.IsEmpty).Select(WordOf)
            .Concat(ensembles.Where(e => e.Value.Count > 0).Select(e => $"{Uri.EscapeDataString(e.Key)}={string.Join(',', e.Value)}"))
            .Order(StringComparer.Ordinal),
    ];

    public static IEnumerable<ModelTuning> Tunings(LabelSettings? labels)
    {
        foreach (var word in StoredWords.Models.Read(labels))
            if (word.Split(':') is [var name, var keepAlive, var context, var cache, var machines, ..] && ExpertId.TryParse(name, out var id))
                yield return new(id)
                {
                    KeepAliveSeconds = NumberOf(keepAlive),
                    ContextLength = NumberOf(context),
                    CacheType = cache.Length == 0 ? null : cache,
                    Machines = machines.Length == 0 ? null : machines.Split(','),
                };
    }

    public static Dictionary<string, IReadOnlyList<ExpertId>> Ensembles(LabelSettings? labels)
    {
        Dictionary<string, IReadOnlyList<ExpertId>> ensembles = [];
        foreach (var word in StoredWords.Models.Read(labels))
            if (word.Split('=') is [var name, var voters])
                ensembles[Uri.UnescapeDataString(name)] = IdsOf(voters.Split(','));
        return ensembles;
    }

    public static ExpertId[] IdsOf(string[] names) => [.. names.Where(name => ExpertId.TryParse(name, out _)).Select(ExpertId.Parse)];

    private static string WordOf(ModelTuning tuning) => string.Create(CultureInfo.InvariantCulture,
        $"{tuning.Expert}:{tuning.KeepAliveSeconds}:{tuning.ContextLength}:{tuning.CacheType}:{string.Join(',', tuning.Machines ?? [])}");

    private static int? NumberOf(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
