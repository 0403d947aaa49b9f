using System.Net;
using System.Net.Sockets;

namespace Mesh.Testing.Sidecars;

/// <summary>Ports below those that systems give to outgoing connections: one of these could take the port of a process that was killed before it is started again.</summary>
public static class Ports
{
    private const int First = 10_240, Last = 32_000, BlockSize = 64, MostBlocks = 64;
    private static readonly Lock Gate = new();
    private static readonly Queue<TcpListener> Blocks = [];
    private static int _next, _end;

    /// <summary>Whether nobody listens on any of them.</summary>
    public static bool AreFree(params int[] ports)
    {
        try
        {
            foreach (var port in ports)
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
            }
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>
    /// A port is bound long after it is given, so nobody else may get it meanwhile: a test process gives from blocks of its own, and claims each by listening on its
    /// first port. The port above each one is left out too, for the second gateway of a mesh.
    /// </summary>
    public static int[] Free(int count)
    {
        lock (Gate)
            return [.. Enumerable.Range(0, count).Select(_ => Next())];
    }

    private static int Next()
    {
        while (true)
        {
            while (_next + 1 >= _end)
                TakeBlock();
            var port = _next;
            _next += 2;
            if (AreFree(port))
                return port;
        }
    }

    private static void TakeBlock()
    {
        var first = First + Random.Shared.Next((Last - First) / BlockSize) * BlockSize;
        var guard = new TcpListener(IPAddress.Loopback, first);
        try
        {
            guard.Start();
        }
        catch (SocketException)
        {
            guard.Dispose();   // taken
            return;
        }
        Blocks.Enqueue(guard);
        if (Blocks.Count > MostBlocks)
            Blocks.Dequeue().Dispose();   // else a long run would use up all blocks
        (_next, _end) = (first + 1, first + BlockSize);
    }
}
