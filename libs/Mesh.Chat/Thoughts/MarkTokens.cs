using System.Runtime.InteropServices;
using Mesh.Chat.Text;
using Mesh.Templates;

namespace Mesh.Chat.Thoughts;

/// <summary>The marks of a model's thoughts, as its tokens spell them.</summary>
public sealed class MarkTokens
{
    private const byte OtherControl = TokenSpelling.FirstControl - 1;
    private const int LongestOpening = 32;   // in tokens, white space behind it included
    private readonly TokenSpelling _spelling;

    public MarkTokens(ITokenizer tokenizer, ThoughtMarks marks)
    {
        _spelling = new(tokenizer, marks, tokenizer.Calls);
        (Opening, Closing, Answer) = (Spell(marks.Opening), Spell(marks.Closing), Spell(marks.Answer));

        byte[] Spell(string mark) => this.Spell(tokenizer.Encode(mark, parseSpecial: true));
    }

    public static ReadOnlySpan<byte> WhiteSpace => " \t\r\n"u8;

    public byte[] Opening { get; }
    public byte[] Closing { get; }

    /// <summary>See <see cref="ThoughtMarks.Answer"/>.</summary>
    public byte[] Answer { get; }

    /// <summary>Null for a model that has none.</summary>
    public static MarkTokens? Of(ITokenizer tokenizer) => tokenizer.Thoughts is { } marks ? new(tokenizer, marks) : null;

    public ReadOnlySpan<byte> Spell(int token) => _spelling.Spell(token);

    /// <summary>Whether the prompt ends with an opening mark, as some templates write it: the answer then begins inside of a thought.</summary>
    public bool IsOpenBehind(ReadOnlySpan<int> prompt)
    {
        var text = new List<byte>();
        foreach (var token in prompt[Math.Max(0, prompt.Length - LongestOpening)..])
            text.AddRange(Spell(token) is { IsEmpty: false } piece ? piece : [OtherControl]);
        return CollectionsMarshal.AsSpan(text).TrimEnd(WhiteSpace).EndsWith(Opening);
    }

    // Some tokenizers put a blank before every text.
    private byte[] Spell(int[] mark)
    {
        var text = new List<byte>();
        foreach (var token in mark)
            text.AddRange(Spell(token));
        return CollectionsMarshal.AsSpan(text).Trim(WhiteSpace).ToArray();
    }
}
