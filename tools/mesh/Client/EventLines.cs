using System.Buffers;
using System.IO.Pipelines;

namespace Mesh.Tool.Client;

/// <summary>The lines of server-sent events. The library's parser hides the comments that keep a stream alive, and has no maximum for a line.</summary>
internal static class EventLines
{
    private const int MaxLine = 4 << 20;

    /// <returns>Null at the end.</returns>
    /// <exception cref="IOException">The connection broke, or a line is too long.</exception>
    public static async Task<byte[]?> ReadAsync(PipeReader reader, CancellationToken cancellationToken, int maxLine = MaxLine)
    {
        while (true)
        {
            var read = await reader.ReadAsync(cancellationToken);
            if (read.Buffer.PositionOf((byte)'\n') is { } end)
            {
                var line = read.Buffer.Slice(0, end).ToArray();
                reader.AdvanceTo(read.Buffer.GetPosition(1, end));
                return line;
            }
            if (read.Buffer.Length > maxLine)
                throw new IOException($"An event has more than {maxLine >> 20} MiB.");
            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted)
                return null;
        }
    }

    /// <returns>Null: it is a comment, another field or the end of an event.</returns>
    public static byte[]? DataOf(ReadOnlySpan<byte> line) => line.StartsWith("data:"u8) ? line["data:".Length..].Trim(" \r"u8).ToArray() : null;
}
