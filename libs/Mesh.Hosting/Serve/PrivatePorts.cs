using System.Net;
using System.Net.Sockets;

namespace Mesh.Hosting.Serve;

/// <summary>
/// Free loopback ports for the services' talk among themselves. On Linux a port stays reserved while its service is down:
/// a socket that is bound but does not listen keeps the system from handing the port out, and still lets the service take it.
/// </summary>
public sealed class PrivatePorts : IDisposable
{
    private readonly List<Socket> _held = [];

    public int Take()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _held.Add(socket);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Once all are taken, and before a service listens.</summary>
    public void HandOver()
    {
        if (!OperatingSystem.IsLinux())
            Dispose();
    }

    public void Dispose() => _held.ForEach(socket => socket.Dispose());
}
