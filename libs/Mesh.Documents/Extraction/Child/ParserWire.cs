using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction.Formats;

namespace Mesh.Documents.Extraction.Child;

/// <summary>What the router and its parser send each other. Each message begins with its length.</summary>
internal static class ParserWire
{
    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static async Task<Reply> AskAsync(Stream input, Stream output, FileFormat format, ReadOnlyMemory<byte> bytes, CancellationToken token)
    {
        await input.WriteAsync((byte[])[.. BitConverter.GetBytes(bytes.Length), (byte)format], token);
        await input.WriteAsync(bytes, token);
        await input.FlushAsync(token);
        var head = new byte[sizeof(int)];
        await output.ReadExactlyAsync(head, token);
        var reply = new byte[BitConverter.ToInt32(head)];
        await output.ReadExactlyAsync(reply, token);
        return JsonSerializer.Deserialize<Reply>(reply, Json)!;
    }

    /// <returns>Null: the router has ended.</returns>
    public static (FileFormat Format, byte[] Bytes)? ReadRequest(BinaryReader pipe) =>
        pipe.ReadBytes(sizeof(int) + 1) is [_, _, _, _, var format] head ? ((FileFormat)format, pipe.ReadBytes(BitConverter.ToInt32(head))) : null;

    public static void WriteReply(Stream pipe, Reply reply)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(reply, Json);
        pipe.Write(BitConverter.GetBytes(bytes.Length));
        pipe.Write(bytes);
    }

    internal sealed record Reply(Document? Document, string Refusal = "", bool IsUnsupported = false);
}
