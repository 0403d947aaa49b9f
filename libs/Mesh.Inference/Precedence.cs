using System.Runtime.InteropServices;

namespace Mesh.Inference;

/// <summary>Whether people use any model of a runner. They share the processor, so lines of a batch rest at all of them.</summary>
internal sealed class Precedence
{
    /// <summary>An answer's next step comes within this time, also from a distant router.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(150);

    // Pinned for the abort callback.
    private readonly long[] _steps = GC.AllocateArray<long>(1, pinned: true);
    private long _endedAt = long.MinValue;

    /// <summary>Of the number of people's steps that are under way.</summary>
    public nint Address => Marshal.UnsafeAddrOfPinnedArrayElement(_steps, 0);

    public bool IsWanted(TimeProvider time) =>
        Volatile.Read(ref _steps[0]) > 0 || (Volatile.Read(ref _endedAt) is not long.MinValue and var ended && time.GetElapsedTime(ended) < Grace);

    public void OnBegun() => Interlocked.Increment(ref _steps[0]);

    public void OnEnded(TimeProvider time)
    {
        Volatile.Write(ref _endedAt, time.GetTimestamp());
        Interlocked.Decrement(ref _steps[0]);
    }
}
