using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Texts;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Ollama;

/// <summary>Collects the tool calls of an answer. Ollama sends arguments as an object, so a call cannot go out in pieces.</summary>
internal sealed class WholeCalls
{
    private readonly List<(ToolCall Call, List<byte> Arguments)> _calls = [];

    /// <summary>Takes what is new in them.</summary>
    public void Add(IReadOnlyList<ToolCall> calls)
    {
        for (var i = 0; i < calls.Count; i++)
        {
            if (i == _calls.Count)
                _calls.Add((calls[i], []));
            _calls[i].Arguments.AddRange(calls[i].Arguments);
        }
    }

    /// <summary>Drops a call that the token limit cut short.</summary>
    /// <returns>Whether any is left.</returns>
    public bool Finish()
    {
        _calls.RemoveAll(call => !CallArguments.AreWhole(CollectionsMarshal.AsSpan(call.Arguments)));
        return _calls.Count > 0;
    }

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartArray(Names.ToolCalls);
        foreach (var (call, collected) in _calls)
        {
            // A line break would end the line of the stream. In valid JSON it is only white space.
            var arguments = CollectionsMarshal.AsSpan(collected);
            arguments.Replace((byte)'\n', (byte)' ');
            arguments.Replace((byte)'\r', (byte)' ');
            json.WriteStartObject();
            json.WriteString(Names.Id, call.Id);
            json.WriteStartObject(Names.Function);
            json.WriteNumber(Names.Index, call.Index);
            json.WriteString(Names.FunctionName, call.Name);
            json.WritePropertyName(Names.Arguments);
            json.WriteRawValue(arguments, skipInputValidation: true);
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
