using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;

namespace Mesh.Inference.Chains;

/// <summary>What a chain and its stage tell each other. Numbers are the wire format.</summary>
internal enum LinkKind : byte
{
    /// <summary>The first message of both: a <see cref="LinkHello"/>.</summary>
    Hello = 1,

    /// <summary>To a stage: a <see cref="StepRequest"/>. The next stage needs its rows from the position on.</summary>
    Step = 2,

    /// <summary>
    /// From a stage that reads a prompt: it needs no rows before the position, and has room for <see cref="LinkMessage.Window"/> from there.
    /// The stage before it is told the same.
    /// </summary>
    Needs = 3,

    /// <summary>Hidden states from the position on, see <see cref="RowFormat"/>.</summary>
    Rows = 4,

    /// <summary>From the last stage, or from one whose step has failed: a <see cref="StepReply"/>.</summary>
    Reply = 5,

    /// <summary>To a stage: nobody waits for the step any more.</summary>
    Cancel = 6,

    /// <summary>To a stage: a session has ended (u64).</summary>
    Release = 7,

    /// <summary>From both, every second while steps are under way.</summary>
    Heartbeat = 8,
}

/// <summary>The 13 bytes before a message's body, little-endian.</summary>
/// <param name="Step">The chain numbers its steps. A message about one that has ended is dropped.</param>
/// <param name="Microseconds">From a stage: the time since the step's last input came.</param>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct LinkMessage(LinkKind Kind, uint Step = 0, int Position = 0, uint Microseconds = 0)
{
    public const int Bytes = 13;

    /// <summary>Rows of a prompt that may be between two stages: one batch that is being read, and the next.</summary>
    public const int Window = 2 * StageChain.MaxBatchTokens;

    /// <summary>For a prompt, each stage first says which rows its cache lacks. Any other step sends all its rows unasked, which saves those round trips.</summary>
    public static bool IsPrompt(StepRequest step) => step.Position == 0 || step.TokenCount > BatchPlan.ShortStep;
}

/// <summary>What both ends must agree on, as JSON. A stage sends it back, and the last one adds what only its vocabulary tells.</summary>
/// <param name="MessageEnds">See <see cref="CheckpointPlaces.EndsMessage"/>.</param>
internal sealed record LinkHello(int Version, int Stages, LayerRange Layers, RowFormat Rows, int[] MessageEnds, bool HasPreamble)
{
    public const int Current = MeshProtocol.Number, MaxMessageEnds = 256;

    /// <exception cref="IOException">It is malformed, or about something else.</exception>
    public static LinkHello Read(ReadOnlySpan<byte> body, LayerRange layers, int width)
    {
        try
        {
            return JsonSerializer.Deserialize<LinkHello>(body) is { Version: Current, Stages: >= 1 and <= Chain.MaxStages, MessageEnds.Length: <= MaxMessageEnds } hello
                && (hello.Layers, hello.Rows.Width) == (layers, width)
                ? hello
                : throw new IOException("The two ends of the link have different releases, layers or models.");
        }
        catch (JsonException fault)
        {
            throw new IOException("The link's first message is malformed.", fault);
        }
    }

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this);
}
