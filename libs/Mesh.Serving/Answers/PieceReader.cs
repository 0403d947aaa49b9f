using System.Buffers;
using System.Text;
using Mesh.Chat.Tools;
using Mesh.Contracts.Servers;

namespace Mesh.Serving.Answers;

/// <summary>Collects the reasoning and the calls of a choice that another server has already told apart from its text.</summary>
internal sealed class PieceReader(ToolSet? tools)
{
    private readonly ArrayBufferWriter<byte> _reasoning = new();

    /// <summary>UTF-8 that was not written yet.</summary>
    public ReadOnlySpan<byte> Reasoning => _reasoning.WrittenSpan;

    public int ReasoningTokens { get; private set; }

    public List<ToolCall> Calls { get; } = [];

    /// <returns>What the piece adds to the text.</returns>
    public ReadOnlySpan<byte> Read(ServerEventKind kind, byte[] text, bool showsReasoning)
    {
        switch (kind)
        {
            case ServerEventKind.Text:
                return text;
            case ServerEventKind.Reasoning when showsReasoning:
                _reasoning.Write(text);
                ReasoningTokens++;
                break;
            case ServerEventKind.Call:
                Begin(Encoding.UTF8.GetString(text));
                break;
            case ServerEventKind.Arguments:
                Calls[^1].Append(text);
                break;
        }
        return [];
    }

    public void Take() => _reasoning.ResetWrittenCount();

    /// <summary>A client without tools cannot answer a name that the model has made up, so the mesh does.</summary>
    private void Begin(string name)
    {
        var tool = tools?.Tools.FirstOrDefault(one => one.Name == name);
        Calls.Add(new(Calls.Count, name, tool) { IsHosted = tool?.IsHosted ?? tools?.Tools.All(one => one.IsHosted) == true });
    }
}
