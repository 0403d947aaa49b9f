using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;

namespace Mesh.Chat.Tools;

/// <summary>
/// Reads calls out of the text that <see cref="CallGrammar"/> admits: finds each name, then passes the arguments on as they come. Only whole
/// characters are passed on.
/// </summary>
internal sealed class ToolCallReader(ToolSet tools, CallMarkup markup)
{
    private readonly List<byte> _held = [];   // markup before the arguments
    private readonly List<byte> _character = [];
    private ParameterReader? _parameters;
    private int _depth;
    private bool _inArguments, _inString, _escaped;

    public List<ToolCall> Calls { get; } = [];

    public void Append(ReadOnlySpan<byte> bytes)
    {
        foreach (var next in bytes)
            if (_parameters is not null)
                ReadParameters(next);
            else if (_inArguments)
                ReadArguments(next);
            else
                ReadMarkup(next);
    }

    private void ReadMarkup(byte next)
    {
        _held.Add(next);
        var held = CollectionsMarshal.AsSpan(_held);
        var start = held.IndexOf(markup.NameStart);
        if (start < 0 || !held[(start + markup.NameStart.Length)..].EndsWith(markup.AfterName))
            return;
        var name = Encoding.UTF8.GetString(held[(start + markup.NameStart.Length)..^markup.AfterName.Length]);
        var tool = tools.Tools.FirstOrDefault(t => t.Name == name);
        Calls.Add(new(Calls.Count, name, tool));
        _held.Clear();
        if (markup.Form.Parameters is { } form)
            _parameters = new(form, markup.Spelling, tool?.Arguments, Calls[^1]);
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
