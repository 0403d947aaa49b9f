using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Mesh.Grammar.Notations;

namespace Mesh.Chat.Tools;

/// <summary>
/// Reads calls out of the text that <see cref="CallGrammar"/> admits: finds each name, then passes the arguments on as they come. Only whole
/// characters are passed on.
/// </summary>
internal sealed class ToolCallReader(ToolSet tools, CallMarkup markup)
{
    private readonly List<byte> _held = [];   // markup before the arguments
    private readonly List<byte> _character = [];
    private readonly byte[][] _names = [.. tools.Tools.Select(tool => Encoding.UTF8.GetBytes(tool.Name))];
    private ParameterReader? _parameters;
    private NotationReader? _notation;
    private int _depth;
    private bool _inArguments, _inString, _escaped;

    public List<ToolCall> Calls { get; } = [];

    public void Append(ReadOnlySpan<byte> bytes)
    {
        foreach (var next in bytes)
            Read(next);
    }

    private void Read(byte next)
    {
        if (_parameters is not null)
            ReadParameters(next);
        else if (_notation is not null)
            _notation = _notation.Append(next) ? _notation : null;
        else if (_inArguments)
            ReadArguments(next);
        else
            ReadMarkup(next);
    }

    private void ReadMarkup(byte next)
    {
        _held.Add(next);
        var held = CollectionsMarshal.AsSpan(_held);
        var before = markup.NameStart.Length > 0 ? markup.NameStart : Calls.Count == 0 ? markup.Before : markup.Between ?? markup.Before;
        var start = held.IndexOf(before);
        if (start < 0)
            return;
        var rest = held[(start + before.Length)..];
        // A name may contain what would end another one, such as a space or a parenthesis.
        foreach (var name in _names)
            if (name.AsSpan().StartsWith(rest))
                return;
        if (markup.AfterName.Length > 0)
        {
            if (rest.EndsWith(markup.AfterName))
                Begin(rest[..^markup.AfterName.Length]);
        }
        else if (rest.Length > 1)
        {
            // Nothing marks the name's end, so this byte already belongs to what follows.
            Begin(rest[..^1]);
            Read(next);
        }
    }

    private void Begin(ReadOnlySpan<byte> written)
    {
        var name = Encoding.UTF8.GetString(written);
        var tool = tools.Tools.FirstOrDefault(t => t.Name == name);
        Calls.Add(new(Calls.Count, name, tool));
        _held.Clear();
        if (markup.Form.Parameters is { } form)
            _parameters = new(form, markup.Spelling, tool?.Arguments, Calls[^1]);
        else if (markup.Notation is { } notation)
            _notation = new(notation, Pass);
        else
            (_inArguments, _depth, _inString, _escaped) = (true, 0, false, false);
    }

    private void ReadParameters(byte next)
    {
        if (_parameters!.Append(next) is not { } rest)
            return;
        _parameters = null;
        _held.AddRange(rest);
    }

    private void ReadArguments(byte next)
    {
        if (_inString)
        {
            if (_escaped)
                _escaped = false;
            else if (next == '\\')
                _escaped = true;
            else if (next == '"')
                _inString = false;
        }
        else if (next == '"')
            _inString = true;
        else if (next is (byte)'{' or (byte)'[')
            _depth++;
        else if (next is (byte)'}' or (byte)']')
            _depth--;
        Pass(next);
        _inArguments = _depth > 0;
    }

    /// <summary>Holds the bytes of a character until all are there.</summary>
    private void Pass(byte next)
    {
        _character.Add(next);
        if (Rune.DecodeFromUtf8(CollectionsMarshal.AsSpan(_character), out _, out _) == OperationStatus.NeedMoreData)
            return;
        foreach (var held in _character)
            Calls[^1].Append(held);
        _character.Clear();
    }
}
