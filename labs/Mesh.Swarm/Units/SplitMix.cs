using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Swarm.Units;

/// <summary>SplitMix64 (Steele et al. 2014). Unlike <see cref="Random"/> it costs nothing to make, and gives the same numbers in every version of .NET.</summary>
internal sealed class SplitMix(ulong seed)
{
    private ulong _state = Mix(seed);

    public static ulong Mix(ulong value)
    {
        value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9;
        value = (value ^ value >> 27) * 0x94D049BB133111EB;
        return value ^ value >> 31;
    }

    public static ulong Hash(string text) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public ulong Next() => Mix(_state += 0x9E3779B97F4A7C15);

    public int Below(int bound) => (int)(Next() % (ulong)bound);

    /// <summary>Up to <paramref name="count"/> different numbers below <paramref name="bound"/>, in time that does not grow with the bound (Floyd's algorithm).</summary>
    public List<int> Subset(int count, int bound)
    {
        var (chosen, seen) = (new List<int>(), new HashSet<int>());
        for (var last = Math.Max(0, bound - count); last < bound; last++)
        {
            var drawn = Below(last + 1);
            chosen.Add(seen.Contains(drawn) ? last : drawn);
            seen.Add(chosen[^1]);
        }
        return chosen;
    }

    /// <summary>From N(0, 1), by Box and Muller.</summary>
    public float Normal()
    {
        var bits = Next();
        return MathF.Sqrt(-2 * MathF.Log(((bits >> 40) + 1) / 16777216f)) * MathF.Cos(2 * MathF.PI * (bits & 0xFFFFFF) / 16777216f);
    }

    public void AddNoise(Span<float> values, float deviation)
    {
        foreach (ref var value in values)
            value += deviation * Normal();
    }
}
