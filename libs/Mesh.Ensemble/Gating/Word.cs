using System.Text;
using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.Gating;

/// <summary>A place in a message where a further question could begin: behind a space or a question mark.</summary>
/// <param name="Token">Its first token, 1 or more.</param>
/// <param name="Before">The text before it, with the space.</param>
public readonly record struct Word(int Token, string Before)
{
    /// <summary>Of Latin, Chinese and Arabic script.</summary>
    internal const string QuestionMarks = "?？؟";

    /// <summary>A mark or a new line stands before it.</summary>
    public bool FollowsMark => !char.IsLetterOrDigit(Mark) || FollowsSentence;

    internal bool FollowsSentence => Mark is '.' or '!' or ';' or '。' || FollowsQuestion || Before.AsSpan(Before.TrimEnd().Length).Contains('\n');

    internal bool FollowsQuestion => QuestionMarks.Contains(Mark, StringComparison.Ordinal);

    /// <summary>It is a part of something that the user quotes.</summary>
    internal bool IsQuoted => Before.Count(letter => letter is '"' or '“' or '”') % 2 == 1 || Before.Count(letter => letter == '`') % 2 == 1;

    private char Mark => Before.TrimEnd()[^1];

    /// <summary>Every such place in a text.</summary>
    public static List<Word> In(ReadOnlySpan<int> text, IVocabulary vocabulary)
    {
        var (words, bytes) = (new List<Word>(), new List<byte>());
        for (var i = 0; i < text.Length; i++)
        {
            var (before, piece) = (Encoding.UTF8.GetString([.. bytes]), Encoding.UTF8.GetString(vocabulary.Piece(text[i])));
            if (!string.IsNullOrWhiteSpace(before) && !string.IsNullOrWhiteSpace(piece) && new Word(i, before + piece[..^piece.TrimStart().Length]) is var word
                && (char.IsWhiteSpace(word.Before[^1]) || (word.FollowsQuestion && !char.IsPunctuation(piece[0]))))
                words.Add(word);
            bytes.AddRange(vocabulary.Piece(text[i]));
        }
        return words;
    }
}
