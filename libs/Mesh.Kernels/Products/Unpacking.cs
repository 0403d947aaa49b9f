using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products;

/// <summary>Turns blocks as a file has them into half of a panel. Loops are written out, so that offsets and shifts are constants.</summary>
internal static unsafe class Unpacking<V, F> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    /// <summary>It also prefetches half as many bytes as it reads, from <paramref name="ahead"/> on.</summary>
    /// <param name="words">Scratch.</param>
    /// <returns>Where prefetching goes on.</returns>
    [MethodImpl(Kernel)]
    public static byte* Fill(byte** rows, nint offset, nint blocks, V* words, V* half, byte* ahead)
    {
        var to = words;
        for (var end = offset + blocks * F.BlockBytes; offset < end; offset += 2 * V.Lanes, to += V.Lanes / 2, ahead += V.Lanes * V.Lanes)
        {
            Sse.Prefetch1(ahead);
            if (V.Lanes == 16)
            {
                Sse.Prefetch1(ahead + 64);
                Sse.Prefetch1(ahead + 128);
                Sse.Prefetch1(ahead + 192);
            }
            V.Transpose(rows, offset, to);
        }

        if (F.Groups > 1)
            Unpack(new(words), new(half));
        else
            UnpackSmall(words, new(half), blocks);
        return ahead;
    }

    /// <summary>Up to four blocks lie between two that begin at a word. What it unpacks beyond the last block is never read.</summary>
    [MethodImpl(Kernel)]
    private static void UnpackSmall(V* words, Panel<V> panel, nint blocks)
    {
        var period = F.BlockBytes % 4 == 0 ? 1 : F.BlockBytes % 2 == 0 ? 2 : 4;
        for (; blocks > 0; blocks -= period, words += period * F.BlockBytes / 4, panel = panel.Skip(period))
        {
            Unpack(new(words), panel);
            if (F.BlockBytes % 4 != 0)
                Unpack(new(words, F.BlockBytes), panel.Skip(1));
            if (F.BlockBytes % 2 != 0)
            {
                Unpack(new(words, 2 * F.BlockBytes), panel.Skip(2));
                Unpack(new(words, 3 * F.BlockBytes), panel.Skip(3));
            }
        }
    }

    [MethodImpl(Inline)]
    private static void Unpack(Words<V> block, Panel<V> panel)
    {
        F.UnpackHead(block, panel);
        nint part = 0;
        do
        {
            F.UnpackCodes(block, part, 0, panel);
            F.UnpackCodes(block, part, 1, panel);
            F.UnpackCodes(block, part, 2, panel);
            F.UnpackCodes(block, part, 3, panel);
            panel = panel.Skip(F.GroupsOfPart);
        }
        while (F.Groups > 1 && ++part < F.Groups / F.GroupsOfPart);
    }
}
