using System.Net;
using System.Net.Sockets;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Files;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;

namespace Mesh.Door;

/// <summary>The ports that a door tries, in their order.</summary>
/// <param name="WhyNotUsual">What to say if it gets another one than <paramref name="Usual"/>.</param>
public sealed record DoorPorts(int Usual, IEnumerable<int> Choices, string WhyNotUsual)
{
    private const int FreePorts = 5;

    /// <param name="given"><c>Mesh:Port</c>.</param>
    /// <param name="folder">The machine's.</param>
    public static DoorPorts Of(string? given, string folder, DoorFacts facts)
    {
        // A mesh's port looks free while its router restarts. One that has crashed leaves its address in the data folder.
        HashSet<int> reserved = [0, .. facts.LocalPorts, PortOf(BestEffort.Try(() => RouterAddress.Read(Path.Combine(folder, ".."))))];
        // The port of last time goes first, because programs were set up for it.
        var others = Enumerable.Range(0, FreePorts).Select(_ => Free()).Prepend(PortOf(DoorAddress.Last(folder)));
        try
        {
            var usual = MeshPorts.Read(name => name == "Mesh:Port" ? given : null).Router;
            if (given is null && facts.LocalPorts.Count > 0)
                reserved.Add(usual);
            return new(usual, others.Prepend(usual).Except(reserved), reserved.Contains(usual) ? $"Port {usual} is left to the mesh on this computer." : $"Port {usual} is taken.");
        }
        catch (SettingException fault)
        {
            return new(0, others.Except(reserved), fault.Message);
        }
    }

    private static int PortOf(string? address) => Uri.TryCreate(address, UriKind.Absolute, out var url) ? Math.Max(0, url.Port) : 0;

    /// <summary>Kestrel cannot choose one port for both loopback addresses.</summary>
    private static int Free()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException)
        {
            return 0;
        }
    }
}
