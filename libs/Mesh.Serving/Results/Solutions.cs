using System.Text.RegularExpressions;

namespace Mesh.Serving.Results;

/// <summary>Reads several solutions, such as "x = 2 or x = 3" and "x = ±2". Their order does not count.</summary>
internal static partial class Solutions
{
    private const string Name = "(?:[A-Za-z]|[A-Z][a-z]{1,15})(?:_?[0-9₁₂₃])?";

    public static bool IsList(string sentence) => Several.IsMatch(sentence);

    /// <returns>Null: the sentence does not end with such a list, or has more equations.</returns>
    public static AnswerResult? Of(string sentence, Func<string, List<Amount>> amountsIn)
    {
        var list = sentence[Several.Match(sentence).Index..].TrimEnd('.', ' ');
        var (keys, name) = (new SortedSet<string>(StringComparer.Ordinal), "");
        foreach (var sides in Separator.Split(list).Select(part => part.Split('=', 2, StringSplitOptions.TrimEntries)))
        {
            // x_1 and x_2 may be two unknowns, so they keep their names.
            name = sides.Length > 1 ? sides[0] : name;
            foreach (var value in new[] { "+", "-" }.Select(sign => sides[^1].Replace("± ", "±").Replace("±", sign).TrimStart('+')))
            {
                if (amountsIn(value) is not [{ Start: 0 } only] || only.End < value.Length)
                    return null;
                keys.Add($"{name}={only.ToResult().Key}");
            }
        }
        return new(ResultKind.Formula, list.ToLowerInvariant()) { Key = string.Join(';', keys) };
    }

    [GeneratedRegex(@"\b" + Name + @" ?=(?:[^=]{0,20}±|[^=]{1,40}(?:[,;]| and| or) " + Name + " ?=| ?-?[0-9]+(?:,| and| or) -?[0-9]+[.]?$)")]
    private static partial Regex Several { get; }

    [GeneratedRegex(",? (?:and|or) |[,;] ")]
    private static partial Regex Separator { get; }
}
