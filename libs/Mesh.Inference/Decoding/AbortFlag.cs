using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Decoding;

/// <summary>What llama.cpp's abort callback looks at between graph nodes: a word and a moment. And how often it did: the pulse of a computation.</summary>
internal sealed unsafe class AbortFlag
{
    private const int Raised = 0, Beats = 1, End = 2, Shielded = 3, Watched = 4;

    /// <summary>Beats between two looks at the clock.</summary>
    private const int Look = 16;

    // Pinned, so that whoever asks for the pulse of a context that is gone reads memory that is not.
    private readonly long[] _words = GC.AllocateArray<long>(5, pinned: true);

    public AbortFlag() => EndAfter(TimeSpan.Zero);

    public nint Address => Marshal.UnsafeAddrOfPinnedArrayElement(_words, 0);

    public static delegate* unmanaged[Cdecl]<nint, byte> Callback => &IsRaised;

    public void Raise() => Volatile.Write(ref _words[Raised], 1);

    public void Lower(bool unless) => Volatile.Write(ref _words[Raised], unless ? 1 : 0);

    /// <summary>Until it is null again, a person's step aborts the computation, whichever model it is for.</summary>
    public void YieldTo(Precedence? people) => _words[Watched] = people?.Address ?? 0;

    /// <summary>While this is on, no computation is aborted.</summary>
    public void Shield(bool isOn) => _words[Shielded] = isOn ? 1 : 0;

    /// <summary>For the computation that begins now; zero: it may take as long as it takes.</summary>
    public void EndAfter(TimeSpan limit) => _words[End] = limit > TimeSpan.Zero ? Stopwatch.GetTimestamp() + (long)(limit.TotalSeconds * Stopwatch.Frequency) : long.MaxValue;

    /// <summary>Moves while something is computed on CPUs; on other devices it stands still within a batch.</summary>
    public long Pulse => Volatile.Read(ref _words[Beats]);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte IsRaised(nint address)
    {
        var words = (long*)address;
        var beat = ++words[Beats];   // only the thread that leads a computation calls
        if (words[Shielded] != 0)
            return 0;
        if (words[Watched] != 0 && Volatile.Read(ref *(long*)words[Watched]) > 0)
            return 1;
        return Volatile.Read(ref words[Raised]) != 0 || (beat % Look == 0 && words[End] != long.MaxValue && Stopwatch.GetTimestamp() > words[End]) ? (byte)1 : (byte)0;
    }
}
