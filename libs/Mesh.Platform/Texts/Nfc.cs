using System.Globalization;
using System.Text;

namespace Mesh.Platform.Texts;

/// <summary>
/// Unicode's normal form C (UAX #15). The programs run with invariant globalization, so that they need no ICU, and there <see cref="string.Normalize()"/> changes nothing.
/// The data is in <c>nfc.txt</c>, which <c>nfc.py</c> writes.
/// </summary>
public static class Nfc
{
    // Hangul syllables are computed from their letters: a leading consonant, a vowel and perhaps a trailing consonant.
    private const int Syllable = 0xAC00, Lead = 0x1100, Vowel = 0x1161, Trail = 0x11A7, Leads = 19, Vowels = 21, Trails = 28;

    public static string Of(string text)
    {
        if (Ascii.IsValid(text))
            return text;
        var made = new List<int>();
        var starter = -1;
        foreach (var code in Ordered(text.EnumerateRunes().SelectMany(rune => Decomposed(rune.Value))))
        {
            var isNear = starter >= 0 && (starter == made.Count - 1 || ClassOf(made[^1]) < ClassOf(code));
            if (isNear && Composed(made[starter], code) is { } one)
            {
                made[starter] = one;
                continue;
            }
            if (ClassOf(code) == 0)
                starter = made.Count;
            made.Add(code);
        }
        return string.Concat(made.Select(char.ConvertFromUtf32));
    }

    private static int ClassOf(int code) => Table.Classes.GetValueOrDefault(code);

    private static IEnumerable<int> Decomposed(int code) => Table.Parts.TryGetValue(code, out var parts) ? parts.SelectMany(Decomposed) : [code];

    /// <summary>The marks after each letter, sorted by their combining classes.</summary>
    private static IEnumerable<int> Ordered(IEnumerable<int> codes)
    {
        var letters = 0;
        return codes.Select(code => (Code: code, Letter: ClassOf(code) == 0 ? ++letters : letters)).OrderBy(c => c.Letter).ThenBy(c => ClassOf(c.Code)).Select(c => c.Code);
    }

    private static int? Composed(int first, int second) => (first, second) switch
    {
        ( >= Lead and < Lead + Leads, >= Vowel and < Vowel + Vowels) => Syllable + ((first - Lead) * Vowels + second - Vowel) * Trails,
        ( >= Syllable and < Syllable + Leads * Vowels * Trails, > Trail and < Trail + Trails) when (first - Syllable) % Trails == 0 => first + second - Trail,
        _ => Table.Pairs.TryGetValue((first, second), out var one) ? one : null,
    };

    /// <summary>Read at the first text that is not ASCII.</summary>
    private static class Table
    {
        public static readonly Dictionary<int, int> Classes = [];
        public static readonly Dictionary<int, int[]> Parts = [];
        public static readonly Dictionary<(int, int), int> Pairs = [];

        static Table()
        {
            using var reader = new StreamReader(typeof(Nfc).Assembly.GetManifestResourceStream("nfc.txt")!);
            foreach (var entry in reader.ReadToEnd().Split('\n').Where(line => !line.StartsWith('#'))
                .SelectMany(line => line.Split([' ', '\r'], StringSplitOptions.RemoveEmptyEntries)))
            {
                int[] numbers = [.. entry.Split(':', '=', '>', '+').Select(hex => int.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture))];
                if (entry.Contains(':'))
                    Classes[numbers[0]] = numbers[1];
                else
                    Parts[numbers[0]] = numbers[1..];
                if (entry.Contains('='))
                    Pairs[(numbers[1], numbers[2])] = numbers[0];
            }
        }
    }
}
