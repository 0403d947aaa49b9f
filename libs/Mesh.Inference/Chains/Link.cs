using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Mesh.Contracts.Streams;

namespace Mesh.Inference.Chains;

/// <summary>Carries <see cref="LinkMessage"/>s both ways, each in a frame of the kind <see cref="FrameKind.Step"/>. Sending never waits. Safe for concurrent use.</summary>
internal sealed class Link
{
    /// <summary>Far more than the windows of all prompts let an end send before the other has read it.</summary>
    private const int MaxBacklog = 512 << 20;

    /// <summary>A buffer that a prompt has made larger is not kept.</summary>
    private const int MaxKeptBytes = 4 << 20;

    private readonly Lock _gate = new();
    private readonly Signal _signal = new();
    private readonly TaskCompletionSource _overrun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ArrayBufferWriter<byte> _filling = new(), _sending = new();

    /// <param name="body">Valid only during the call.</param>
    /// <exception cref="IOException">The message breaks a rule. That ends the link.</exception>
    public delegate void Receiver(LinkMessage message, ReadOnlySpan<byte> body);

    /// <param name="flushes">False: another message follows at once, and both go in one packet.</param>
    public void Send(LinkMessage message, ReadOnlySpan<byte> body = default, bool flushes = true)
    {
        const int Header = StreamContract.HeaderBytes + LinkMessage.Bytes;
        lock (_gate)
        {
            if (_filling.WrittenCount > MaxBacklog)
            {
                _overrun.TrySetException(new IOException("The other end does not read what it is sent."));
                return;
            }
            var frame = _filling.GetSpan(Header + body.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, Header - sizeof(int) + body.Length);
            frame[sizeof(int)] = (byte)FrameKind.Step;
            MemoryMarshal.Write(frame[StreamContract.HeaderBytes..], in message);
            body.CopyTo(frame[Header..]);
            _filling.Advance(Header + body.Length);
        }
        if (flushes)
            _signal.Set();
    }

    /// <summary>Until the input ends. After that, <paramref name="receive"/> is not called again.</summary>
    /// <exception cref="IOException">A stream broke, or the other end broke a rule.</exception>
    public async Task RunAsync(Stream input, Stream output, Receiver receive, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] loops = [WriteAsync(output, end.Token), ReadAsync(new(input), receive, end.Token)];
        try
        {
            await await Task.WhenAny([.. loops, _overrun.Task]);
        }
        catch (StreamProtocolException fault)
        {
            throw new IOException(fault.Message, fault);
        }
        finally
        {
            await end.CancelAsync();
            _signal.Set();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task ReadAsync(FrameReader frames, Receiver receive, CancellationToken cancellationToken)
    {
        while (await frames.ReadAsync(cancellationToken))
        {
            if (frames.Kind != FrameKind.Step || frames.Payload.Length < LinkMessage.Bytes)
                throw new IOException($"A frame of the kind {frames.Kind} with {frames.Payload.Length} bytes is no message of a link.");
            receive(MemoryMarshal.Read<LinkMessage>(frames.Payload), frames.Payload[LinkMessage.Bytes..]);
        }
    }

    private async Task WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        // The headers of an HTTP stream go out before its first message.
        await output.FlushAsync(cancellationToken);
        while (true)
        {
            await _signal.WaitAsync();
            cancellationToken.ThrowIfCancellationRequested();
            lock (_gate)
                (_filling, _sending) = (_sending, _filling);
            if (_sending.WrittenCount == 0)
                continue;
            await output.WriteAsync(_sending.WrittenMemory, cancellationToken);
            await output.FlushAsync(cancellationToken);
            _sending.ResetWrittenCount();
            if (_sending.Capacity > MaxKeptBytes)
                _sending = new();
        }
    }
}
