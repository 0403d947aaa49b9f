using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Models;

/// <summary>
/// A bare <c>mesh list</c> of this machine's mesh. Starting the parser, Spectre.Console and <see cref="HttpClient"/> takes most of that command's time, so this
/// uses none of them. It knows only success, and leaves everything else to <see cref="ListVerb"/>.
/// </summary>
internal static class QuickList
{
    private const string Loopback = "http://127.0.0.1:";
    private const int TimeoutMs = 5000, MaxBytes = 1 << 20;

    /// <returns>False: it has printed nothing.</returns>
    public static bool TryPrint(Func<string, string?> variable, TextWriter output)
    {
        try
        {
            var (key, data) = (variable("MESH_API_KEY"), MeshOptions.RunningDataOf(variable, null));
            if (variable("MESH_URL") is { Length: > 0 } || key?.Any(char.IsControl) == true || PortOf(data) is not { } port)
                return false;
            var answer = Get(port, key is { Length: > 0 } ? key : LocalTokens.Read(data, LocalTokens.Owner));
            if (!answer.StartsWith("HTTP/1.1 200 "u8))
                return false;
            var list = JsonElement.Parse(answer[answer.IndexOf("\r\n\r\n"u8)..]);
            var experts = list.GetProperty("experts");
            if (!list.GetProperty("complete").GetBoolean() || experts.GetArrayLength() == 0)
                return false;
            ListVerb.Print(list, output.WriteLine);
            return true;
        }
        catch (Exception fault) when (fault is SocketException or IOException or UnauthorizedAccessException or JsonException or KeyNotFoundException or InvalidOperationException
            or ArgumentException)
        {
            return false;
        }
    }

    private static ushort? PortOf(string data) =>
        RunningMesh.IsOn(data) && RouterAddress.Read(data) is { } address && address.StartsWith(Loopback, StringComparison.Ordinal)
        && ushort.TryParse(address.AsSpan(Loopback.Length), out var port) ? port : null;

    /// <summary>With HTTP/1.0 the body has no chunks, and ends with the connection. One that is cut off is no JSON. It needs a credential, as a proxy would.</summary>
    private static ReadOnlySpan<byte> Get(int port, string? key)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { SendTimeout = TimeoutMs, ReceiveTimeout = TimeoutMs };
        socket.Connect(IPAddress.Loopback, port);
        socket.Send(Encoding.UTF8.GetBytes(
            "GET /" + MeshModels.ListPath + " HTTP/1.0\r\nHost: 127.0.0.1\r\n" + (key is { Length: > 0 } ? "Authorization: Bearer " + key + "\r\n" : "") + "\r\n"));
        var (answer, length) = (new byte[MaxBytes], 0);
        while (length < answer.Length && socket.Receive(answer.AsSpan(length)) is > 0 and var received)
            length += received;
        return answer.AsSpan(0, length);
    }
}
