using System.Globalization;
using Mesh.Documents.Unicode;

namespace Mesh.Documents.Search;

/// <summary>Cuts a text of any script into the terms of a search. It knows scripts, but no language.</summary>
internal static class Terms
{
    private const int MaxLength = 48, GramLength = 4;

    /// <summary>By character. The digits of all scripts become ASCII's.</summary>
    private static readonly string?[] Folded = ReadFolding();

    private static readonly Kind[] Kinds = [.. Enumerable.Range(0, char.MaxValue + 1).Select(code => KindOf((char)code))];

    private enum Kind : byte { Gap, Invisible, Mark, Spaced, Ideograph, Unspaced }

    /// <summary>Words in lower case. Scripts without spaces give short overlapping runs of letters instead.</summary>
    public static void Split(ReadOnlySpan<char> text, Action<ReadOnlySpan<char>> take)
    {
        var run = new Run(stackalloc char[MaxLength], stackalloc int[3], take);
        foreach (var letter in text)
            if (Folded[letter] is { } folded)
                foreach (var part in folded)
                    run.Add(part);
            else
                run.Add(letter);
        run.End();
    }

    /// <summary>
    /// Each four neighbouring letters of a word, without accents and with its edges. They let a word find its other forms and its compounds.
    /// A number has none, since a similar one means something else.
    /// </summary>
    public static IEnumerable<ulong> GramsOf(string term)
    {
        if (Kinds[term[0]] != Kind.Spaced || term.Any(char.IsAsciiDigit))
            yield break;
        var (gram, length) = (0UL, 0);
        foreach (var letter in $" {term} ")
            if (CharUnicodeInfo.GetUnicodeCategory(letter) != UnicodeCategory.NonSpacingMark)
            {
                gram = (gram << 16) | letter;
                if (++length >= GramLength)
                    yield return gram;
            }
    }

    private static Kind KindOf(char letter) => char.GetUnicodeCategory(letter) switch
    {
        // A space without width parts words. Arabic's tatweel only stretches one.
        _ when letter == '\u200B' => Kind.Gap,
        var category when category == UnicodeCategory.Format || letter == '\u0640' => Kind.Invisible,
        UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark => Kind.Mark,
        _ when !char.IsLetterOrDigit(letter) && !char.IsSurrogate(letter) => Kind.Gap,
        _ => letter switch
        {
            // Kana and Han, most of whose rare signs need two characters.
            (>= '\u3005' and <= '\u30FF') or (>= '\u3400' and <= '\u9FFF') or (>= '\uD840' and <= '\uD888') => Kind.Ideograph,
            >= '\uD800' and <= '\uDBFF' => Kind.Gap,
            >= '\uDC00' and <= '\uDFFF' => Kind.Mark,
            // Thai, Lao, Burmese and Khmer.
            (>= '\u0E00' and <= '\u0EFF') or (>= '\u1000' and <= '\u109F') or (>= '\u1780' and <= '\u17FF') => Kind.Unspaced,
            _ => Kind.Spaced,
        },
    };

    private static string?[] ReadFolding()
    {
        var table = Forms.Read().Folded;
        return [.. Enumerable.Range(0, char.MaxValue + 1).Select(code => char.IsDigit((char)code) && code > 0x7F
            ? $"{(int)char.GetNumericValue((char)code)}" : table.GetValueOrDefault(code))];
    }

    /// <summary>Letters of one kind. Without spaces, it keeps only the last three, each with its marks.</summary>
    private ref struct Run(Span<char> letters, Span<int> starts, Action<ReadOnlySpan<char>> take)
    {
        private readonly Span<char> _letters = letters;
        private readonly Span<int> _starts = starts;
        private int _length, _count;
        private Kind _kind;

        public void Add(char letter)
        {
            var kind = Kinds[letter];
            if (kind == Kind.Invisible || (kind == Kind.Mark && _length == 0))
                return;
            if (kind != Kind.Mark && kind != _kind)
            {
                End();
                _kind = kind;
            }
            if (kind is Kind.Ideograph or Kind.Unspaced)
                BeginLetter();
            if (kind != Kind.Gap && _length < _letters.Length)
                _letters[_length++] = letter;
        }

        public void End()
        {
            if (_kind == Kind.Spaced && _length > 0)
                take(_letters[.._length]);
            TakeEndings();
            (_length, _count) = (0, 0);
        }

        private void BeginLetter()
        {
            TakeEndings();
            if (_count == _starts.Length)
            {
                var gone = _starts[1];
                _letters[gone.._length].CopyTo(_letters);
                (_starts[1], _length, _count) = (_starts[2] - gone, _length - gone, 2);
            }
            _starts[_count++] = _length;
        }

        /// <summary>An ideograph has a meaning alone, and so have two. Other scripts need a letter more.</summary>
        private readonly void TakeEndings()
        {
            var fewest = _kind == Kind.Ideograph ? 1 : 2;
            for (var count = fewest; count <= Math.Min(fewest + 1, _count); count++)
                if (_starts[_count - count] < _length)
                    take(_letters[_starts[_count - count].._length]);
        }
    }
}
