using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Mesh.Bench.Turns;

/// <summary>What all processors together can do at best: read main memory, and multiply and add 8-bit numbers.</summary>
internal sealed record MachineLimit(double BytesPerSecond, double ProductsPerSecond)
{
    private const int Attempts = 7, Sums = 6, Rounds = 100_000, CachedBytes = 8192;

    /// <summary>Far larger than a processor's caches. It is filled, because untouched pages all share one page of zeros.</summary>
    private static readonly Lazy<long[]> Memory = new(() => [.. Enumerable.Repeat(1L, (1 << 30) / sizeof(long))]);

    /// <returns>Null without AVX2.</returns>
    public static MachineLimit? Measure()
    {
        if (!Avx2.IsSupported)
            return null;
        var (memory, threads, cached) = (Memory.Value, Environment.ProcessorCount, new byte[CachedBytes]);
        var part = memory.Length / threads;
        return new(
            (double)threads * part * sizeof(long) / BestSeconds(threads, thread => Read(memory.AsSpan(thread * part, part))),
            (double)threads * Rounds * CachedBytes * Sums
                / BestSeconds(threads, _ => Avx512BW.IsSupported ? Multiply512(cached) : Multiply256(cached)));
    }

    private static double BestSeconds(int threads, Func<int, long> work) => Enumerable.Range(0, Attempts).Min(_ =>
    {
        var clock = Stopwatch.StartNew();
        Task.WaitAll(Enumerable.Range(0, threads).Select(thread => Task.Factory.StartNew(
            () => work(thread), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        return clock.Elapsed.TotalSeconds;
    });

    /// <summary>One number of a cache line fetches all of it. Two streams and prefetching keep more lines on their way.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static unsafe long Read(ReadOnlySpan<long> memory)
    {
        const int Line = 8, Ahead = 1024;
        var (sum, half) = (0L, memory.Length / 2);
        fixed (long* start = memory)
            for (var at = start; at < start + half; at += Line)
            {
                Sse.Prefetch1(at + Ahead);
                Sse.Prefetch1(at + half + Ahead);
                sum += at[0] + at[half];
            }
        return sum;
    }

    /// <summary>Each sum has its own factor, and the bytes come from memory, so that the compiler can drop no product.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static long Multiply512(ReadOnlySpan<byte> cached)
    {
        var factors = MemoryMarshal.Cast<byte, Vector512<sbyte>>(cached);
        var (f0, f1, f2, f3, f4, f5) = (factors[0], factors[1], factors[2], factors[3], factors[4], factors[5]);
        Vector512<short> s0 = default, s1 = default, s2 = default, s3 = default, s4 = default, s5 = default;
        for (var round = 0; round < Rounds; round++)
            foreach (var bytes in MemoryMarshal.Cast<byte, Vector512<byte>>(cached))
            {
                s0 += Avx512BW.MultiplyAddAdjacent(bytes, f0);
                s1 += Avx512BW.MultiplyAddAdjacent(bytes, f1);
                s2 += Avx512BW.MultiplyAddAdjacent(bytes, f2);
                s3 += Avx512BW.MultiplyAddAdjacent(bytes, f3);
                s4 += Avx512BW.MultiplyAddAdjacent(bytes, f4);
                s5 += Avx512BW.MultiplyAddAdjacent(bytes, f5);
            }
        return (s0 + s1 + s2 + s3 + s4 + s5).ToScalar();
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static long Multiply256(ReadOnlySpan<byte> cached)
    {
        var factors = MemoryMarshal.Cast<byte, Vector256<sbyte>>(cached);
        var (f0, f1, f2, f3, f4, f5) = (factors[0], factors[1], factors[2], factors[3], factors[4], factors[5]);
        Vector256<short> s0 = default, s1 = default, s2 = default, s3 = default, s4 = default, s5 = default;
        for (var round = 0; round < Rounds; round++)
            foreach (var bytes in MemoryMarshal.Cast<byte, Vector256<byte>>(cached))
            {
                s0 += Avx2.MultiplyAddAdjacent(bytes, f0);
                s1 += Avx2.MultiplyAddAdjacent(bytes, f1);
                s2 += Avx2.MultiplyAddAdjacent(bytes, f2);
                s3 += Avx2.MultiplyAddAdjacent(bytes, f3);
                s4 += Avx2.MultiplyAddAdjacent(bytes, f4);
                s5 += Avx2.MultiplyAddAdjacent(bytes, f5);
            }
        return (s0 + s1 + s2 + s3 + s4 + s5).ToScalar();
    }
}
