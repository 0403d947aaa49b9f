using System.Net.Sockets;
using System.Runtime.InteropServices;
using Mesh.Platform.Network;
using Xunit;

namespace Mesh.Testing;

/// <summary>Connections that belong to another account of this computer. Root can give its own sockets away, so no second process is needed.</summary>
public static partial class OtherAccount
{
    public const uint Nobody = 65534;

    public static Socket OpenSocket(uint account = Nobody)
    {
        SkipUnlessRoot();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        Assert.Equal(0, ChangeOwner((int)socket.Handle, account, account));
        return socket;
    }

    public static HttpClient ClientOf(Uri address, uint account = Nobody)
    {
        SkipUnlessRoot();
        var handler = HttpHandlers.Direct();
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var socket = OpenSocket(account);
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        };
        return new(handler) { BaseAddress = address };
    }

    private static void SkipUnlessRoot() => Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "Another account needs root on Linux.");

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int ChangeOwner(int descriptor, uint user, uint group);
}
