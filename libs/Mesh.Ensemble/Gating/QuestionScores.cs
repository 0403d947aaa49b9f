using System.Collections.Frozen;

namespace Mesh.Ensemble.Gating;

/// <summary>What the gate makes of one question.</summary>
public sealed class QuestionScores
{
    /// <summary>See <see cref="IGate.AskedShare"/>. A trained gate may have another.</summary>
    public const double UsualShare = 0.9;

    /// <summary>Probability that the reader gets beside its own: where the gate sees no second choice, the expert for general questions is the next best.</summary>
    private const double ReaderDoubt = 0.02;

    /// <summary>The same for all others together. It bounds the scores, so that feedback can still overrule a gate that is sure and wrong.</summary>
    private const double Doubt = 0.002;

    private readonly FrozenDictionary<string, double> _scores;

    /// <param name="chances">For each expert that the gate knows, the probability that it is the one to answer.</param>
    /// <param name="askedShare">See <see cref="AskedShare"/>.</param>
    public QuestionScores(IReadOnlyDictionary<string, double> chances, ReaderState state, double? askedShare)
    {
        var least = Doubt / chances.Count;
        _scores = chances.ToFrozenDictionary(e => e.Key, e => Math.Log((e.Value + (e.Key == state.Reader && askedShare is not null ? ReaderDoubt : least)) / least));
        (State, AskedShare) = (state, askedShare);
        Leader = askedShare is null ? state.Reader : chances.Keys.MaxBy(Of)!;
    }

    public ReaderState State { get; }

    /// <summary>See <see cref="IGate.AskedShare"/>. Null where the question is of nobody's field, and the experts without one answer it together.</summary>
    public double? AskedShare { get; }

    /// <summary>The expert with the best score; the reader where several answer together.</summary>
    public string Leader { get; }

    /// <summary>What has made <see cref="Leader"/> the first.</summary>
    public ChoiceBasis Basis { get; set; }

    /// <summary>Of a trusted expert that leads by its examples.</summary>
    public string? NearestExample { get; set; }

    /// <summary>The log-probability that it is the one to answer, in nats above the least that there is. An expert that the gate does not know has the least: 0.</summary>
    public double Of(string expert) => _scores.GetValueOrDefault(expert);

    /// <summary>Whether the question may be of its field: it has at least a tenth of the best expert's chance.</summary>
    public bool IsFor(string expert) => AskedShare is not null && Of(expert) >= Of(Leader) - Math.Log(10);

    /// <summary>False for an expert that the gate has neither training nor examples for.</summary>
    public bool Knows(string expert) => _scores.ContainsKey(expert);
}

public enum ChoiceBasis { General, Examples, Training, Memory }

/// <summary>The last hidden state of a model after a question, with length 1.</summary>
/// <param name="Reader">The expert that read it. States of different readers cannot be compared.</param>
public sealed record ReaderState(string Reader, ReadOnlyMemory<float> Values);
