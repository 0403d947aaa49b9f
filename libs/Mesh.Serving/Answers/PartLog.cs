using System.Buffers;
using System.Text;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Servers;
using Mesh.Ensemble.TokenLoop;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>Where the parts of one choice begin, so that it can read its tokens again after some were taken back.</summary>
internal sealed class PartLog
{
    /// <summary>Stands between two parts.</summary>
    public const string Gap = "\n\n";

    private readonly List<Entry> _entries = [];
    private readonly ArrayBufferWriter<byte> _text = new();

    public List<WrittenPart> Written { get; } = [];

    /// <summary>The number of the part that is being read, from 0.</summary>
    public int Current { get; private set; } = -1;

    /// <summary>Of that part.</summary>
    public string Text => Encoding.UTF8.GetString(_text.WrittenSpan);

    /// <summary>Of that part; null before the first, and where its source has no ids.</summary>
    public ITokenizer? Tokenizer => Current < 0 ? null : _entries[Current].Tokenizer;

    /// <summary>It becomes the current one.</summary>
    public Entry Add(Entry entry)
    {
        _entries.Add(entry);
        Written.Add(entry.Part);
        return _entries[++Current];
    }

    public void Rewind() => Current = -1;

    /// <summary>Goes on to the next part, if that begins after so many tokens.</summary>
    public Entry? NextAt(int tokens) => Current + 1 < _entries.Count && _entries[Current + 1].Tokens == tokens ? _entries[++Current] : null;

    /// <param name="offset">Characters of the answer so far.</param>
    public void Begin(int offset)
    {
        _text.ResetWrittenCount();
        Written[Current].From = Written[Current].To = offset;
    }

    /// <param name="offset">Characters of the answer, with the piece.</param>
    public void Append(ReadOnlySpan<byte> piece, int offset)
    {
        _text.Write(piece);
        Written[Current].To = offset;
    }

    /// <param name="Tokens">Of the answer before it.</param>
    public sealed record Entry(WrittenPart Part, int Tokens, ITokenizer? Tokenizer, ThoughtStart? Thoughts, TokenTrace? GapTrace)
    {
        public IEnumerable<ListedToken> GapTokens() =>
            from token in Tokenizer?.Encode(Gap) ?? [AnswerPiece.NoId]
            let spelled = Tokenizer is null ? new ServerToken(Encoding.UTF8.GetBytes(Gap), 0) : null
            select new ListedToken(new(token, 0, FinishReason.None, Trace: GapTrace), 0) { Tokenizer = Tokenizer, Spelled = spelled };
    }
}
