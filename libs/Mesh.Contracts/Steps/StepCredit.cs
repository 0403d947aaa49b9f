using System.Buffers;

namespace Mesh.Contracts.Steps;

/// <summary>How far a router has followed an expert that computes ahead. On the wire it is the session (u64) and three varints.</summary>
/// <param name="Turn">Of the step that began the stream.</param>
/// <param name="Accepted">The router has taken the replies up to this length of the text. Only those are signed, and a release cuts here.</param>
/// <param name="Limit">The expert may compute until the text has this length, at most <see cref="StepLimits.Credit"/> tokens beyond the next.</param>
public readonly record struct StepCredit(SessionId Session, uint Turn, int Accepted, int Limit)
{
    private const int MaxBytes = 8 + 3 * 5;

    public static bool TryRead(ReadOnlySpan<byte> source, out StepCredit credit, out string? error)
    {
        var reader = new WireReader(source);
        var (session, turn) = (new SessionId(reader.UInt64()), reader.Varint("turn"));
        var accepted = reader.Varint(2 * StepLimits.Tokens, "the accepted length");
        credit = new(session, turn, accepted, reader.Varint(accepted + 1 + StepLimits.Credit, "the credit's limit"));
        if (!reader.Rest.IsEmpty)
            reader.Fail($"{reader.Rest.Length} bytes follow the credit.");
        return (error = reader.Error) is null;
    }

    public void Write(IBufferWriter<byte> target)
    {
        var writer = new WireWriter(target.GetSpan(MaxBytes));
        writer.UInt64(Session.Value);
        writer.Varint(Turn);
        writer.Varint((uint)Accepted);
        writer.Varint((uint)Limit);
        target.Advance(writer.Written);
    }
}
