using System.Buffers;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

/// <summary>One step under way on a stream: reused, with everything it needs, so that a step allocates nothing once the stream is warm.</summary>
public sealed class StepSlot
{
    private CancellationTokenSource _cancel = new();
    private bool _cancelling;

    public StepSlot(Action<StepSlot> completed) => Continue = () => completed(this);

    public StepRequest Request { get; } = new();
    public StepReply Reply { get; } = new();

    /// <summary>Both as they went over the wire, where somebody signs them.</summary>
    public ArrayBufferWriter<byte> Asked { get; } = new(256);
    public ArrayBufferWriter<byte> Answered { get; } = new(256);
    public Action Continue { get; }
    public CancellationToken Cancelled => _cancel.Token;

    /// <summary>Of the step that runs.</summary>
    public ValueTaskAwaiter Awaiter;

    /// <summary>The session's next request, which came before this one was answered: the router no longer waits for this one.</summary>
    public StepSlot? Next;

    /// <summary>When it came, if it had to wait for the step before it.</summary>
    public long? WaitsSince;

    /// <summary>The session has ended while this step ran.</summary>
    public bool Released;

    /// <summary>Of a released session: the length of the text that its router accepted.</summary>
    public int Accepted;

    /// <summary>See <see cref="StepCredit.Limit"/>.</summary>
    public int Limit;

    /// <summary>Replies in a row, up to the newest, that may wait for a later frame.</summary>
    public int Unsent;

    public bool HasCredit => Request.Position < Limit;

    /// <summary>
    /// What to cancel, later and outside of any lock: the slot may serve another step by then, so it does not use this source again.
    /// To be called under the stream's lock, like <see cref="Reset"/>.
    /// </summary>
    public CancellationTokenSource TakeCancellation()
    {
        _cancelling = true;
        return _cancel;
    }

    public void Reset()
    {
        (Next, WaitsSince, Released, Awaiter, Unsent) = (null, null, false, default, 0);
        Asked.ResetWrittenCount();
        Answered.ResetWrittenCount();
        if (_cancelling || !_cancel.TryReset())
            _cancel = new();
        _cancelling = false;
    }
}
