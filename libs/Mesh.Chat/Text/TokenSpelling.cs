using System.Text;
using System.Text.RegularExpressions;
using Mesh.Grammar.Tokens;
using Mesh.Templates;

namespace Mesh.Chat.Text;

/// <summary>
/// The bytes of tokens, with those control tokens that mark thoughts and calls: they have no text, so each gets a byte that is in no UTF-8 text.
/// </summary>
public sealed class TokenSpelling : ITokenSpelling
{
    /// <summary>Bytes from here on are control tokens.</summary>
    public const byte FirstControl = 0xF8;

    /// <summary>For tokens that are such a byte themselves, which no text has either.</summary>
    private static readonly byte[] Broken = [FirstControl - 1];
    private static readonly byte[] ControlBytes = [0xF8, 0xF9, 0xFA, 0xFB, 0xFC, 0xFD, 0xFE, 0xFF];
    private readonly ITokenizer _tokenizer;
    private readonly int[] _controls;
    private readonly Dictionary<string, byte> _marks = [];

    /// <param name="thoughts">Their marks, whose control tokens come first.</param>
    public TokenSpelling(ITokenizer tokenizer, ThoughtMarks? thoughts, ToolCallForm? calls)
    {
        _tokenizer = tokenizer;
        string[] marks = [.. ToolCallForm.MarksIn($"{thoughts?.Opening}{thoughts?.Closing}{thoughts?.Answer}").Concat(calls?.Marks ?? []).Distinct()];
        var tokens = marks.Select(mark => (Mark: mark, Tokens: tokenizer.Encode(mark, parseSpecial: true))).ToArray();
        _controls = [.. tokens.SelectMany(t => t.Tokens).Where(token => tokenizer.Piece(token).IsEmpty).Distinct().Take(ControlBytes.Length)];
        foreach (var (mark, spelled) in tokens)
            if (spelled is [var token] && _controls.IndexOf(token) is >= 0 and var control)
                _marks[mark] = ControlBytes[control];
    }

    /// <summary>Of a model's own marks.</summary>
    public static TokenSpelling Of(ITokenizer tokenizer) => new(tokenizer, tokenizer.Thoughts, tokenizer.Calls);

    public ReadOnlySpan<byte> Spell(int token)
    {
        var piece = _tokenizer.Piece(token);
        if (!piece.IsEmpty)
            return piece[0] < FirstControl ? piece : Broken;
        return _controls.IndexOf(token) is >= 0 and var control ? ControlBytes.AsSpan(control, 1) : [];
    }

    /// <summary>Markup as the model writes it.</summary>
    public byte[] Spell(string markup)
    {
        if (_marks.Count == 0)
            return Encoding.UTF8.GetBytes(markup);
        var parts = Regex.Split(markup, $"({string.Join('|', _marks.Keys.Select(Regex.Escape))})");
        return [.. parts.SelectMany(part => _marks.TryGetValue(part, out var control) ? [control] : Encoding.UTF8.GetBytes(part))];
    }

    public int? Control(byte value) => value >= FirstControl && value - FirstControl < _controls.Length ? _controls[value - FirstControl] : null;
}
