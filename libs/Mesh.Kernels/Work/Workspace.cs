using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Work;

/// <summary>
/// What the threads of one computation share: counters and scratch memory, which only grows. The caller brings the threads. All of them
/// run the same operation, and none begins the next one before all have returned.
/// </summary>
public sealed unsafe class Workspace : IDisposable
{
    public const int MaxThreads = 512;

    /// <summary>Spins before a waiting thread offers its core, which the awaited thread may need.</summary>
    private const int Spins = 2000;

    private readonly Lock _gate = new();
    private readonly Scratch[] _own = new Scratch[MaxThreads];
    private Scratch _shared;
    private Counters _counters;

    /// <exception cref="PlatformNotSupportedException">The processor lacks these instructions.</exception>
    public Workspace(InstructionSet instructions)
    {
        if (!InstructionSets.Supported.Contains(instructions))
            throw new PlatformNotSupportedException($"This processor has no {instructions}.");
        (Instructions, UsesVnni) = (instructions, instructions != InstructionSet.Avx2 && InstructionSets.Supported.Contains(InstructionSet.AvxVnni));
    }

    public InstructionSet Instructions { get; }

    /// <summary>Some processors with AVX-512 also have AVX-VNNI.</summary>
    internal bool UsesVnni { get; init; }

    /// <summary>Computes this thread's part of an operation.</summary>
    /// <exception cref="OutOfMemoryException">There is no room for scratch memory. The other threads still return.</exception>
    [MethodImpl(Kernel)]
    public void Run<T>(T operation, int thread, int threads) where T : struct, IOperation
    {
        try
        {
            if (Instructions == InstructionSet.Avx512)
                operation.Run<Zmm>(this, thread, threads);
            else if (Instructions == InstructionSet.AvxVnni)
                operation.Run<Ymm<N1>>(this, thread, threads);
            else
                operation.Run<Ymm<N0>>(this, thread, threads);
        }
        finally
        {
            if (Interlocked.Increment(ref _counters.Left) == threads)
                (_counters.Preparing, _counters.Prepared, _counters.Taken, _counters.Left) = (0, 0, 0, 0);
        }
    }

    public void Dispose()
    {
        _shared.Free();
        for (var i = 0; i < _own.Length; i++)
            _own[i].Free();
    }

    /// <summary>A thread's own memory, aligned to a cache line. Its contents are not kept.</summary>
    [MethodImpl(Inline)]
    internal byte* Own(int thread, nint bytes) => _own[thread].Length >= bytes ? _own[thread].Start : _own[thread].Grow(bytes);

    /// <summary>All threads of an operation ask for the same size.</summary>
    [MethodImpl(Kernel)]
    internal byte* Shared(nint bytes)
    {
        if (Volatile.Read(ref _shared.Length) < bytes)
            lock (_gate)
                if (_shared.Length < bytes)
                    _shared.Grow(bytes);
        return _shared.Start;
    }

    /// <summary>The first of so many pieces of the preparation, which the caller must report with <see cref="OnPrepared"/>.</summary>
    [MethodImpl(Inline)] internal int TakePreparation(int count) => Interlocked.Add(ref _counters.Preparing, count) - count;

    [MethodImpl(Inline)] internal void OnPrepared(int count) => Interlocked.Add(ref _counters.Prepared, count);

    /// <summary>
    /// It waits only for pieces that another thread is computing, which cannot fail and take microseconds. So it needs no deadline.
    /// The runtime can suspend the loop, so a collection is not kept waiting either.
    /// </summary>
    [MethodImpl(Kernel)]
    internal void AwaitPreparation(int count)
    {
        for (var spins = 0; Volatile.Read(ref _counters.Prepared) < count; spins++)
            if (spins < Spins)
                X86Base.Pause();
            else
                Thread.Yield();
    }

    /// <summary>The first of so many pieces of the work.</summary>
    [MethodImpl(Inline)] internal int Take(int count) => Interlocked.Add(ref _counters.Taken, count) - count;

    /// <summary>In a cache line of their own.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private struct Counters
    {
        [FieldOffset(64)] public int Preparing;
        [FieldOffset(68)] public int Prepared;
        [FieldOffset(72)] public int Taken;
        [FieldOffset(76)] public int Left;
    }

    private struct Scratch
    {
        public byte* Start;
        public nint Length;

        public byte* Grow(nint bytes)
        {
            Free();
            Start = (byte*)NativeMemory.AlignedAlloc((nuint)bytes, 64);
            Volatile.Write(ref Length, bytes);
            return Start;
        }

        public void Free()
        {
            NativeMemory.AlignedFree(Start);
            this = default;
        }
    }
}
