using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace Mesh.EndToEnd.Tests.Hosts;

/// <summary>A line between two hosts: two TUN devices whose packets this process carries. So it can be slow and lose some also where the kernel has no netem.</summary>
internal sealed partial class Cable : IDisposable
{
    public const string Device = "/dev/net/tun";
    private const int MostPacketBytes = 1 << 16, RequestBytes = 40, FlagsAt = 16;
    private const short TunWithoutHeader = 0x1001;
    private const uint Attach = 0x400454ca;
    private readonly FileStream _near, _far;

    /// <param name="near">Name of the device at one end.</param>
    /// <param name="far">Name of the one at the other.</param>
    public Cable(string near, string far)
    {
        (_near, _far) = (Open(near), Open(far));
        Carry(_near, _far);
        Carry(_far, _near);
    }

    /// <summary>How long each packet takes.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>The share of packets that get lost; with 1 nothing comes through, and no end is told.</summary>
    public double Loss { get; set; }

    /// <summary>The devices have to be gone before, for a read of one that is there does not end.</summary>
    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    private static FileStream Open(string name)
    {
        var device = File.OpenHandle(Device, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(name, request);
        BinaryPrimitives.WriteInt16LittleEndian(request.AsSpan(FlagsAt), TunWithoutHeader);
        if (Control(device, Attach, request) == 0)
            return new(device, FileAccess.ReadWrite, bufferSize: 0);
        device.Dispose();
        throw new IOException($"There is no device '{name}': {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private void Carry(Stream from, Stream to)
    {
        var line = Channel.CreateUnbounded<(byte[] Packet, long At)>();
        // Threads of their own: the pool is busy with the mesh.
        new Thread(() => Read(from, to, line.Writer)) { IsBackground = true }.Start();
        new Thread(() => Write(to, line.Reader)) { IsBackground = true }.Start();
    }

    private void Read(Stream from, Stream to, ChannelWriter<(byte[] Packet, long At)> line)
    {
        var buffer = new byte[MostPacketBytes];
        try
        {
            while (true)
            {
                var length = from.Read(buffer);
                if (Random.Shared.NextDouble() < Loss)
                    continue;
                if (Delay == TimeSpan.Zero)
                    Deliver(to, buffer.AsSpan(0, length));   // waking another thread would be a delay
                else
                    line.TryWrite((buffer[..length], Stopwatch.GetTimestamp()));
            }
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            line.TryComplete();
        }
    }

    private void Write(Stream to, ChannelReader<(byte[] Packet, long At)> line)
    {
        while (line.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
            while (line.TryRead(out var next))
            {
                if (Delay - Stopwatch.GetElapsedTime(next.At) is var rest && rest > TimeSpan.Zero)
                    Thread.Sleep(rest);
                Deliver(to, next.Packet);
            }
    }

    private static void Deliver(Stream to, ReadOnlySpan<byte> packet)
    {
        try
        {
            to.Write(packet);
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            // That end is down: what is sent to it is lost.
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle device, nuint request, [In, Out] byte[] argument);
}
