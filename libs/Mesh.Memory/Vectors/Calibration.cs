using Mesh.Memory.Words;

namespace Mesh.Memory.Vectors;

/// <summary>What a model's cosines mean. Each model has its own scale, and some know nothing, so each is tried on sample.txt.</summary>
internal sealed class Calibration
{
    /// <summary>The meaning that the sample's other questions and its rewordings have on average. The same text has 1.</summary>
    private const double OtherMeaning = 0.56, SameMeaning = 0.82;

    /// <summary>The share of rows in which the rewording must be nearer than the other question.</summary>
    private const double MinOrdered = 0.75;

    /// <summary>A difference is one of time if it follows the sample's direction nearly as well as the sample does, and better than chance can.</summary>
    private const double TimeShare = 0.85, SuspectedTimeShare = 0.7, MinTimeCosine = 0.45;

    private static readonly Dictionary<string, string[][]> Sample =
        BuiltInText.SectionsOf("sample").ToDictionary(section => section.Name, section => Array.ConvertAll(section.Lines, line => line.Split('|')));

    private readonly double _same, _other, _timeCosine;
    private readonly Embedding _time;

    /// <param name="vectors">Of <see cref="Texts"/>.</param>
    public Calibration(Dictionary<string, Embedding> vectors)
    {
        var (same, other) = (Cosines("questions", 1), Cosines("questions", 2));
        (_same, _other) = (Math.Min(same.Average(), 0.999), other.Average());
        IsUseful = _same > _other && same.Zip(other).Count(pair => pair.First > pair.Second) >= MinOrdered * same.Length;
        (Synonyms, OtherWords) = (Cosines("words", 1).Average(), Cosines("words", 2).Average());
        var steps = Array.ConvertAll(Sample["times"], row => vectors[row[0]].Minus(vectors[row[1]]));
        _time = new([.. Enumerable.Range(0, steps[0].Length).Select(at => steps.Sum(step => step[at]))]);
        _timeCosine = steps.Average(step => _time.Cosine(new(step)));

        float[] Cosines(string section, int column) => Array.ConvertAll(Sample[section], row => vectors[row[0]].Cosine(vectors[row[column]]));
    }

    public static IEnumerable<string> Texts => Sample.Values.SelectMany(rows => rows).SelectMany(row => row);

    public bool IsUseful { get; }

    public int Width => _time.Width;

    /// <summary>The usual cosine of two words that mean the same.</summary>
    public double Synonyms { get; }

    /// <summary>The usual cosine of two different things of one kind.</summary>
    public double OtherWords { get; }

    public double MeaningOf(double cosine) => cosine > _same
        ? Math.Min(1, double.Lerp(SameMeaning, 1, (cosine - _same) / (1 - _same)))
        : double.Lerp(OtherMeaning, SameMeaning, (cosine - _other) / (_same - _other));

    /// <summary>Another tense moves a vector only a little, but in much the same direction for all verbs and languages.</summary>
    public bool DifferInTime(Embedding one, Embedding other, bool isSuspected) =>
        Math.Abs(_time.Cosine(new(one.Minus(other)))) >= Math.Max(MinTimeCosine, _timeCosine * (isSuspected ? SuspectedTimeShare : TimeShare));
}
