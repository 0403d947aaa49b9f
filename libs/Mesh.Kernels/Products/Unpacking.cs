using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products;

/// <summary>Takes the codes of unpacked groups, in their order.</summary>
internal interface IGroupSink<V> where V : unmanaged, IVector<V>
{
    /// <param name="group">Its place in the panel, where its block's head is unpacked already.</param>
    void Take(Panel<V> group, V c0, V c1, V c2, V c3, V c4, V c5, V c6, V c7);

    /// <param name="block">The place of its first group.</param>
    void EndBlock(Panel<V> block);
}

/// <summary>Turns blocks as a file has them into half of a panel.</summary>
internal static unsafe class Unpacking<V, F> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    /// <summary>Of each row, for a whole panel.</summary>
    public static int PanelBytes { [MethodImpl(Inline)] get => Panel.Groups / F.Groups * F.BlockBytes; }

    /// <summary>It also prefetches half as many bytes as it reads, from <paramref name="ahead"/> on.</summary>
    /// <returns>Where prefetching goes on.</returns>
    [MethodImpl(Kernel)]
    public static byte* Transpose(byte** rows, nint offset, nint bytes, V* words, byte* ahead)
    {
        for (var end = offset + bytes; offset < end; offset += 2 * V.Lanes, words += V.Lanes / 2, ahead += V.Lanes * V.Lanes)
        {
            Sse.Prefetch0(ahead);
            if (V.Lanes == 16)
            {
                Sse.Prefetch0(ahead + 64);
                Sse.Prefetch0(ahead + 128);
                Sse.Prefetch0(ahead + 192);
            }
            V.Transpose(rows, offset, words);
        }
        return ahead;
    }

    /// <summary>The compiler inlines only so much into one method, and the greatest formats come near that. A test holds it.</summary>
    [MethodImpl(Inline)]
    public static void Unpack<TSink>(V* words, nint groups, Panel<V> panel, TSink sink) where TSink : struct, IGroupSink<V>
    {
        if (F.Groups > 1)
            F.UnpackHead(words, 0, panel);
        var place = panel;
        for (nint group = 0; group < groups; group++, place = place.Skip(1))
        {
            if (F.Groups == 1)
                F.UnpackHead(words, group, place);
            sink.Take(
                place,
                F.Codes<V, Words<V>>(words, group, 0), F.Codes<V, Words<V>>(words, group, 1), F.Codes<V, Words<V>>(words, group, 2),
                F.Codes<V, Words<V>>(words, group, 3), F.Codes<V, Words<V>>(words, group, 4), F.Codes<V, Words<V>>(words, group, 5),
                F.Codes<V, Words<V>>(words, group, 6), F.Codes<V, Words<V>>(words, group, 7));
            if (F.Groups == 1 || group == F.Groups - 1)
                sink.EndBlock(F.Groups == 1 ? place : panel);
        }
    }
}

/// <summary>Stores the codes in the panel, for <see cref="Tile{V, F}"/>.</summary>
internal readonly struct PanelWriter<V, F> : IGroupSink<V> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    [MethodImpl(Kernel)]
    public static unsafe void Fill(V* words, nint groups, Panel<V> panel) => Unpacking<V, F>.Unpack(words, groups, panel, new PanelWriter<V, F>());

    [MethodImpl(Inline)]
    public void Take(Panel<V> group, V c0, V c1, V c2, V c3, V c4, V c5, V c6, V c7)
    {
        Put(group, 0, c0);
        Put(group, 1, c1);
        Put(group, 2, c2);
        Put(group, 3, c3);
        Put(group, 4, c4);
        Put(group, 5, c5);
        Put(group, 6, c6);
        Put(group, 7, c7);
    }

    [MethodImpl(Inline)] public void EndBlock(Panel<V> block) { }

    [MethodImpl(Inline)]
    private static void Put(Panel<V> group, int step, V codes)
    {
        if (typeof(F).IsAssignableTo(typeof(IWideFormat)) && typeof(V) != typeof(Ymm<N1>))
        {
            group[Panel.Codes + step] = F.Decode(codes, CodeBits.High);
            group[Panel.Codes + 8 + step] = F.Decode(codes, CodeBits.Low);
        }
        else
            group[Panel.Codes + step] = F.Decode(codes, CodeBits.All);
    }
}
