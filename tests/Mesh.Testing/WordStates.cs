using System.Text.RegularExpressions;

namespace Mesh.Testing;

/// <summary>Hidden states of a reader that knows only which words a text has, and questions of some fields for it.</summary>
public static partial class WordStates
{
    public const int Width = 96;

    private static readonly string[] Names = ["oak", "rose", "ivy", "fern", "moss", "elm", "reed", "pine", "yew", "lily", "ash", "fir"];

    /// <summary>With length 1. Like real states, all share one large direction.</summary>
    public static float[] Of(string text)
    {
        var state = new float[Width];
        Array.Fill(state, 2);
        foreach (var word in Words().Matches(text.ToLowerInvariant()).Select(match => match.Value).Distinct())
        {
            var random = new Random(word.Aggregate(17, (hash, letter) => unchecked(hash * 31 + letter)));
            for (var i = 0; i < Width; i++)
                state[i] += 2 * random.NextSingle() - 1;
        }
        var length = MathF.Sqrt(state.Sum(value => value * value));
        return Array.ConvertAll(state, value => value / length);
    }

    /// <summary>Questions that share the words of <paramref name="field"/>, and differ in one.</summary>
    public static string[] Questions(string field, int count = 10) => [.. Names.Take(count).Select(name => $"{field} {name}?")];

    [GeneratedRegex(@"\w+")]
    private static partial Regex Words();
}
