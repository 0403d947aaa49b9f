using Mesh.Contracts.Experts;

namespace Mesh.Pools.Voting;

/// <summary>The candidates of the default ensemble by their strength. Immutable.</summary>
internal sealed class Ranking
{
    private readonly Dictionary<ExpertId, Candidate> _byId;
    private readonly Dictionary<(long, string), Candidate> _byWeights = [];

    /// <param name="candidates">In the order of the catalogue, which decides among equals.</param>
    /// <param name="chosen">The voters that people have chosen. Those that are no candidates are passed over.</param>
    public Ranking(IEnumerable<Candidate> candidates, IReadOnlyList<ExpertId> chosen)
    {
        All = [.. candidates.OrderBy(one => one.IsUntrusted).ThenByDescending(one => one.Strength)
            .ThenBy(one => (one.Card.IsJoined, one.HasExamples || one.HasAdapters))];
        Chosen = [.. All.Where(one => chosen.Contains(one.Id))];
        _byId = All.ToDictionary(one => one.Id);
        if (All.DistinctBy(one => one.Card.Weights?.Quantization).Count() < 2)
            return;
        foreach (var one in All.Where(one => !one.IsUntrusted))
            foreach (var key in one.WeightKeys)
                _byWeights.TryAdd(key, one);
    }

    /// <summary>The strongest first. Untrusted machines can claim any size, so they come last.</summary>
    public IReadOnlyList<Candidate> All { get; }

    /// <summary>In the same order. Empty: people have chosen none.</summary>
    public IReadOnlyList<Candidate> Chosen { get; }

    public Candidate? Find(ExpertId expert) => _byId.GetValueOrDefault(expert);

    /// <summary>The first trusted candidate with the same weights, if it has another quantization.</summary>
    public Candidate? BetterCopyOf(Candidate one) => _byWeights.Count == 0 ? null
        : one.WeightKeys.Select(key => _byWeights.GetValueOrDefault(key)).OfType<Candidate>().FirstOrDefault(one.IsOtherQuantizationOf);
}
