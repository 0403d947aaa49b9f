using System.Numerics;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Attending;

/// <summary>Cells of a cache, with one bit for each.</summary>
internal readonly unsafe struct CellSet
{
    private const short MinusInfinity = unchecked((short)0xfc00);

    private readonly uint* _bits;
    private readonly int _cells, _words;

    [MethodImpl(Inline)]
    public CellSet(int cells, ref Arena arena)
    {
        (_cells, _words) = (cells, (cells + 31) / 32);
        _bits = arena.Take<uint>(_words);
    }

    /// <summary>Becomes the cells that a row of the mask does not hide.</summary>
    /// <returns>Their number.</returns>
    [MethodImpl(Kernel)]
    public int Read(short* mask)
    {
        var (hidden, count, word) = (Vector256.Create(MinusInfinity), 0, 0);
        for (; word < _cells / 32; word++, mask += 32)
        {
            var bytes = Avx2.PackSignedSaturate(Avx2.CompareEqual(Vector256.Load(mask), hidden), Avx2.CompareEqual(Vector256.Load(mask + 16), hidden));
            count += BitOperations.PopCount(_bits[word] = ~(uint)Avx2.MoveMask(Avx2.Permute4x64(bytes.AsInt64(), 0b11_01_10_00).AsByte()));
        }
        if (word == _words)
            return count;
        _bits[word] = 0;
        for (var cell = 0; cell < _cells % 32; cell++)
            _bits[word] |= (mask[cell] == MinusInfinity ? 0u : 1u) << cell;
        return count + BitOperations.PopCount(_bits[word]);
    }

    /// <summary>Adds its cells to another set's.</summary>
    /// <returns>How many that has then.</returns>
    [MethodImpl(Kernel)]
    public int AddTo(CellSet other)
    {
        var count = 0;
        for (var word = 0; word < _words; word++)
            count += BitOperations.PopCount(other._bits[word] |= _bits[word]);
        return count;
    }

    /// <summary>Writes the numbers of its cells, in order.</summary>
    [MethodImpl(Kernel)]
    public void List(int* cells)
    {
        for (var word = 0; word < _words; word++)
            if (_bits[word] == uint.MaxValue)
                for (var first = 32 * word; first < 32 * word + 32; first += 8, cells += 8)
                    (Vector256<int>.Indices + Vector256.Create(first)).Store(cells);
            else
                for (var bits = _bits[word]; bits != 0; bits &= bits - 1)
                    *cells++ = 32 * word + BitOperations.TrailingZeroCount(bits);
    }
}
