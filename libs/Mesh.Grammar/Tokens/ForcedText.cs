using System.Buffers;
using System.Text.Unicode;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Tokens;

/// <summary>
/// The bytes that a grammar leaves no choice about, as the tokenizer would split them. White space is taken to be as before, and keys to come in
/// the schema's order. Only a text that it has not seen before allocates.
/// </summary>
internal sealed class ForcedText(IVocabulary tokenizer, Rule grammar, ITokenSpelling? spelling)
{
    private const int MaxBytes = 96, MaxKnown = 1024, None = -1;

    /// <summary>Work for one guess. Only a grammar that can be read in very many ways comes near.</summary>
    private const long MaxWork = 1 << 14;

    /// <summary>All bytes but white space. Strings and numbers allow two of the first few, so free text is soon told.</summary>
    private static readonly byte[] Probes = [.. "01\",}".Select(c => (byte)c).Union(Enumerable.Range(0, 256).Select(b => (byte)b)).Except(" \t\r\n"u8.ToArray())];

    private readonly JsonMachine _walk = new(grammar), _trial = new(grammar);
    private readonly Dictionary<string, int[]> _known = [];
    private readonly List<int> _tokens = [];

    /// <summary>Valid until the next call.</summary>
    public ReadOnlySpan<int> Behind(JsonMachine text, Spacing spacing)
    {
        Span<byte> bytes = stackalloc byte[MaxBytes];
        var (count, end) = (0, _trial.Work + MaxWork);
        _walk.CopyFrom(text);
        while (count < MaxBytes && _trial.Work < end && !_walk.IsComplete && Next(spacing, end) is >= 0 and var next)
        {
            _walk.Feed(bytes[count++] = (byte)next);
            spacing.Read((byte)next);
        }
        // A space belongs to the token behind it, unless that is a number.
        if (count > 0 && bytes[count - 1] == ' ' && !Allows('1'))
            count--;
        return Split(bytes[..count]);
    }

    private int Next(in Spacing spacing, long end)
    {
        if (_walk.Expected is >= 0 and var expected)
            return expected;
        var only = None;
        foreach (var probe in Probes)
        {
            if (_trial.Work > end)
                return None;
            if (!Allows(probe))
                continue;
            // The white space before a free value is still known. Only the inside of a string allows a tilde.
            if (only != None)
                return spacing.Next > 0 && Allows(spacing.Next) && !Allows('~') ? spacing.Next : None;
            only = probe;
        }
        if (only == None)
            return (Allows(' '), Allows('\n')) switch { (true, false) => ' ', (false, true) => '\n', _ => None };
        return spacing.Next switch { < 0 when Allows('\n') => None, > 0 and var blank when Allows(blank) => blank, _ => only };
    }

    private bool Allows(int next)
    {
        _trial.CopyFrom(_walk);
        return _trial.Feed((byte)next);
    }

    private ReadOnlySpan<int> Split(scoped ReadOnlySpan<byte> bytes)
    {
        Span<char> letters = stackalloc char[MaxBytes];
        _tokens.Clear();
        while (!bytes.IsEmpty)
        {
            // A control token is a byte that no UTF-8 text has.
            var status = Utf8.ToUtf16(bytes, letters, out var read, out var written, replaceInvalidSequences: false);
            if (written > 0)
                _tokens.AddRange(TokensOf(letters[..written]));
            if (status == OperationStatus.Done || spelling?.Control(bytes[read]) is not { } control)
                break;
            _tokens.Add(control);
            bytes = bytes[(read + 1)..];
        }
        return System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_tokens);
    }

    private int[] TokensOf(ReadOnlySpan<char> text)
    {
        if (_known.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var tokens))
            return tokens;
        if (_known.Count == MaxKnown)
            _known.Clear();
        var key = text.ToString();
        return _known[key] = tokenizer.EncodeInside(key);
    }
}
