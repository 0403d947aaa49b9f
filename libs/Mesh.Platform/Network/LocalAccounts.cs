using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Network;

/// <summary>
/// Tells which account of this computer is at the other end of a TCP connection. Only Linux says so, through sock_diag(7).
/// That is one lookup in the kernel, while reading /proc/net/tcp takes milliseconds.
/// </summary>
public partial class LocalAccounts
{
    private const int Netlink = 16, Datagram = 2, CloseOnExec = 0x80000, SockDiag = 4, DontWait = 0x40;
    private const byte Inet = 2, Inet6 = 10, Listening = 10;

    /// <summary>The account of this process. Null where <see cref="Of"/> knows none.</summary>
    public virtual uint? Own { get; } = OperatingSystem.IsLinux() ? GetEffectiveUser() : null;

    /// <returns>Null: the system cannot tell, or no process of this computer has that end any more.</returns>
    public virtual uint? Of(IPEndPoint server, IPEndPoint client)
    {
        var (from, to) = (Plain(client.Address), Plain(server.Address));
        if (!OperatingSystem.IsLinux() || !IPAddress.IsLoopback(from))
            return null;
        var request = new Request
        {
            Length = (uint)Unsafe.SizeOf<Request>(),
            Family = from.AddressFamily == AddressFamily.InterNetwork ? Inet : Inet6,
            Socket = new() { Port = BigEndian(client.Port), PeerPort = BigEndian(server.Port), Address = BitsOf(from), PeerAddress = BitsOf(to) },
        };
        using var kernel = Open(Netlink, Datagram | CloseOnExec, SockDiag);
        // The kernel has answered when the request returns.
        if (kernel.IsInvalid || Send(kernel, request, request.Length, 0) < 0
            || Receive(kernel, out var reply, (nuint)Unsafe.SizeOf<Reply>(), DontWait) != Unsafe.SizeOf<Reply>() || reply.Type != request.Type)
            return null;
        // Without such a connection the kernel names a listener on that port. A closed socket has no inode, and may seem to be root's.
        return reply.State == Listening || reply.Inode == 0 ? null : reply.User;
    }

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private static ushort BigEndian(int port) => BitConverter.IsLittleEndian ? BinaryPrimitives.ReverseEndianness((ushort)port) : (ushort)port;

    private static AddressBits BitsOf(IPAddress address)
    {
        var bits = default(AddressBits);
        address.TryWriteBytes(bits, out _);
        return bits;
    }

    [InlineArray(16)]
    private struct AddressBits
    {
        private byte _first;
    }

    /// <summary><c>inet_diag_sockid</c></summary>
    [StructLayout(LayoutKind.Explicit, Size = 48, Pack = 4)]
    private struct SocketId()
    {
        [FieldOffset(0)] public ushort Port;
        [FieldOffset(2)] public ushort PeerPort;
        [FieldOffset(4)] public AddressBits Address;
        [FieldOffset(20)] public AddressBits PeerAddress;
        [FieldOffset(40)] public ulong AnyCookie = ulong.MaxValue;
    }

    /// <summary><c>nlmsghdr</c> and <c>inet_diag_req_v2</c></summary>
    [StructLayout(LayoutKind.Explicit, Size = 72, Pack = 4)]
    private struct Request()
    {
        [FieldOffset(0)] public uint Length;
        [FieldOffset(4)] public ushort Type = 20;    // SOCK_DIAG_BY_FAMILY
        [FieldOffset(6)] public ushort Flags = 1;    // NLM_F_REQUEST
        [FieldOffset(16)] public byte Family;
        [FieldOffset(17)] public byte Protocol = (byte)ProtocolType.Tcp;
        [FieldOffset(20)] public uint AnyState = uint.MaxValue;
        [FieldOffset(24)] public SocketId Socket;
    }

    /// <summary><c>nlmsghdr</c> and <c>inet_diag_msg</c></summary>
    [StructLayout(LayoutKind.Explicit, Size = 88)]
    private struct Reply
    {
        [FieldOffset(4)] public ushort Type;
        [FieldOffset(17)] public byte State;
        [FieldOffset(80)] public uint User;
        [FieldOffset(84)] public uint Inode;
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUser();

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int OpenDescriptor(int family, int type, int protocol);

    private static SafeFileHandle Open(int family, int type, int protocol) => new(OpenDescriptor(family, type, protocol), ownsHandle: true);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeFileHandle socket, in Request request, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "recv")]
    private static partial nint Receive(SafeFileHandle socket, out Reply reply, nuint length, int flags);
}
