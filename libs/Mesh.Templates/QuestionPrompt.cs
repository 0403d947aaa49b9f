using Mesh.Templates.Refusals;

namespace Mesh.Templates;

/// <summary>A question as the reader of a gate reads it, in training and in a running mesh: a conversation of one turn, kept short since the answer waits for it.</summary>
public static class QuestionPrompt
{
    /// <summary>Of a longer question the first and the last half of these are read.</summary>
    public const int MostTokens = 128;

    /// <summary>Enough for <see cref="MostTokens"/>; more is not even tokenized.</summary>
    private const int MostCharacters = 16 * MostTokens;

    /// <summary>Stands for the question while the template runs. Of the private use area.</summary>
    private const string Place = "\uE003";

    /// <exception cref="TemplateException">The model's chat template cannot write such a conversation.</exception>
    public static int[] Encode(ITokenizer tokenizer, string question) => Of(tokenizer, question).Tokens;

    /// <inheritdoc cref="Encode"/>
    public static QuestionTokens Of(ITokenizer tokenizer, string question)
    {
        var pieces = tokenizer.WriteChat([new("user", Place)]).ToList();
        var at = pieces.FindLastIndex(piece => piece.Text.Contains(Place, StringComparison.Ordinal));
        if (at < 0)
            throw new TemplateException("The chat template does not show what the user says.");
        // What comes before the mark of the user's turn is the template's own system text: the same for every question, or changing with the date.
        var (first, frame, text) = (Math.Max(0, pieces.FindLastIndex(at, piece => piece.IsMarkup)), pieces[at].Text, Shortened(tokenizer, question.Trim()));
        var (tokens, empty) = (With(text), With(Place));
        if (tokens.Length == 0)
            throw new TemplateException("The chat template writes nothing for an empty message.");
        var start = Math.Min(tokens.AsSpan().CommonPrefixLength(empty), tokens.Length - 1);
        var behind = Enumerable.Range(1, Math.Min(tokens.Length, empty.Length) - start).TakeWhile(back => tokens[^back] == empty[^back]).Count();
        return new(tokens, start, tokens.Length - behind, IsWhole: text == question.Trim());

        int[] With(string said)
        {
            pieces[at] = (frame.Replace(Place, said, StringComparison.Ordinal), false);
            return tokenizer.Encode(pieces[first..]);
        }
    }

    private static string Shortened(ITokenizer tokenizer, string text)
    {
        if (text.Length > MostCharacters)
            text = $"{text[..(MostCharacters / 2)]} {text[^(MostCharacters / 2)..]}";
        var tokens = tokenizer.Encode(text).AsSpan();
        return tokens.Length <= MostTokens ? text : $"{tokenizer.Decode(tokens[..(MostTokens / 2)])} {tokenizer.Decode(tokens[^(MostTokens / 2)..])}";
    }
}

/// <summary>A question in the reader's chat template.</summary>
/// <param name="Start">The place of the user's first token in <paramref name="Tokens"/>.</param>
/// <param name="End">The place behind the user's last one.</param>
/// <param name="IsWhole">False where its middle was left out.</param>
public sealed record QuestionTokens(int[] Tokens, int Start, int End, bool IsWhole)
{
    public ReadOnlySpan<int> Text => Tokens.AsSpan(Start..End);
}
