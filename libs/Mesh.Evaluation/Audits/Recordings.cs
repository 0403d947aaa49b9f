using Mesh.Fieldprint.Records;

namespace Mesh.Evaluation.Audits;

/// <summary>Sessions in a file between two processes of one calibration: steps as count, then request and reply of each with their lengths.</summary>
internal static class Recordings
{
    public static void Write(BinaryWriter file, IReadOnlyList<Exchange> session)
    {
        file.Write(session.Count);
        foreach (var step in session)
        {
            Write(step.Request.Span);
            Write(step.Reply.Span);
        }

        void Write(ReadOnlySpan<byte> message)
        {
            file.Write(message.Length);
            file.Write(message);
        }
    }

    public static Exchange[] Read(BinaryReader file)
    {
        var session = new Exchange[file.ReadInt32()];
        for (var i = 0; i < session.Length; i++)
            session[i] = new(file.ReadBytes(file.ReadInt32()), file.ReadBytes(file.ReadInt32()));
        return session;
    }
}
