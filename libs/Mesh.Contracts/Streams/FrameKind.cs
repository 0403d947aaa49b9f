using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Streams;

/// <summary>
/// What a frame of a direct stream carries. A frame is its length (u32, little-endian, of all that follows; 1 to <see cref="MostBytes"/>), its kind
/// (one byte) and its payload. Numbers are the wire format.
/// </summary>
public enum FrameKind : byte
{
    /// <summary>To the expert a <see cref="StepRequest"/>, from it a <see cref="StepReply"/>, as <see cref="StepCodec"/> writes them.</summary>
    Step = 1,

    /// <summary>To the expert: a session has ended (u64). Not answered.</summary>
    Release = 2,

    /// <summary>From the expert: why it closes the stream (UTF-8), its last frame.</summary>
    Error = 3,

    /// <summary>From the expert, without a payload, every <see cref="StreamContract.Heartbeat"/> in which it sends nothing else: it lives, however slow it is.</summary>
    Heartbeat = 4,

    /// <summary>
    /// From the expert, where the router asked for it by <see cref="StreamContract.HeadsHeader"/>: what it answered in a session that was released, as its worker signs it. The session (u64) and the
    /// note (UTF-8).
    /// </summary>
    Head = 5,

    /// <summary>
    /// From the expert, without a payload: its worker is about to stop. It answers the sessions that it has and begins no others.
    /// </summary>
    Leaving = 6,

    /// <summary>From the expert, when it changes: the number of sessions on its other streams (u32).</summary>
    OtherSessions = 7,

    /// <summary>From the expert: the <see cref="PromptMarks"/> of a prompt that came over another stream (u64 each, at most <see cref="PromptMarks.Max"/>).</summary>
    Prompt = 8,

    /// <summary>To the expert, without a payload: the next step wants reports. From it: a <see cref="ProgressReport"/>.</summary>
    Progress = 12,

    /// <summary>
    /// From the expert, after a step with <see cref="StepRequest.Credit"/>: the reply to the next plain step, with the turn of that first one.
    /// It follows every reply that has a <see cref="StepReply.NextToken"/>, as far as the credit goes. Any new step of the session ends them.
    /// </summary>
    Ahead = 13,

    /// <summary>To the expert: a <see cref="StepCredit"/>. Not answered.</summary>
    Credit = 14,
}

/// <summary>Bounds and names of the direct stream.</summary>
public static class StreamContract
{
    /// <summary>How often an expert gives a sign of life.</summary>
    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);

    /// <summary>So many heartbeats without a frame, and the expert is dead to its router.</summary>
    public const int MostSilent = 10;

    /// <summary>
    /// Header of a request for a stream, 1 to <see cref="MaxIdleBeats"/>: while no step is under way, one sign of life in so many heartbeats is enough. Without it, every
    /// heartbeat has one.
    /// </summary>
    public const string IdleBeatsHeader = "x-mesh-idle-beats";

    public const int MaxIdleBeats = 300;

    /// <summary>Length and kind.</summary>
    public const int HeaderBytes = 5;

    /// <summary>Largest length field.</summary>
    public const int MostBytes = 1 + StepLimits.FrameBytes;

    /// <summary>Scheme of the <c>Authorization</c> header; the ticket follows.</summary>
    public const string TicketScheme = "Bearer";

    /// <summary>Header of a request for a stream, with the value <c>1</c>: the router wants a <see cref="FrameKind.Head"/> of every session.</summary>
    public const string HeadsHeader = "x-mesh-heads";

    /// <summary>A larger number in <see cref="FrameKind.OtherSessions"/> counts as this one.</summary>
    public const int MaxOtherSessions = 1024;

    /// <summary>Path of an expert's stream, to be opened with POST over HTTP/2.</summary>
    public static string PathOf(Experts.ExpertId expert) => $"/experts/{expert}/stream";
}

/// <summary>The other side broke the rules of the stream, or it said that this side did.</summary>
public sealed class StreamProtocolException(string message) : Exception(message);
