using System.Text;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>
/// A pool as bytes; a contribution travels as a pool of one member. After the line <c>mesh-pool/v1</c> come the members, and in each its experts, both in the order of their
/// names. A list begins with its length and a name with its length, one byte each. An expert has <see cref="ExpertSums.Count"/> little-endian 32-bit integers. The sums mean
/// what <see cref="Questions.Features"/> makes of a question, so other features are another version.
/// </summary>
public static class PoolFormat
{
    /// <summary>What an artifact of governance can hold.</summary>
    public const int MostBytes = 1 << 20;

    private static ReadOnlySpan<byte> Header => "mesh-pool/v1\n"u8;

    /// <summary>The same pool gives the same bytes. They may be more than <see cref="MostBytes"/>.</summary>
    public static byte[] Write(Pool pool)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Header);
        writer.Write((byte)pool.Members.Count);
        foreach (var (member, sums) in pool.Members)
        {
            Write(writer, member);
            writer.Write((byte)sums.Experts.Count);
            foreach (var (expert, numbers) in sums.Experts)
            {
                Write(writer, expert);
                foreach (var number in numbers.Numbers)
                    writer.Write(checked((int)number));
            }
        }
        return bytes.ToArray();
    }

    /// <summary>Reads what a stranger wrote, and checks every contribution in it.</summary>
    /// <exception cref="InvalidDataException">It is no pool, or breaks a rule. The message is a few words without a full stop, and quotes nothing of the bytes.</exception>
    public static Pool Read(byte[] bytes)
    {
        if (bytes.Length > MostBytes || !bytes.AsSpan().StartsWith(Header))
            throw new InvalidDataException(bytes.Length > MostBytes ? $"more than {MostBytes} bytes" : "a format that this version does not know");
        using var reader = new BinaryReader(new MemoryStream(bytes, Header.Length, bytes.Length - Header.Length));
        var pool = Pool.Empty;
        try
        {
            for (var members = reader.ReadByte(); members > 0; members--)
                pool = pool.With(ReadName(reader), ReadSums(reader));
        }
        catch (EndOfStreamException)
        {
            throw new InvalidDataException("bytes that end too early");
        }
        // That refuses a name that is there twice, and bytes after the end.
        return Write(pool).AsSpan().SequenceEqual(bytes) ? pool : throw new InvalidDataException("bytes that are out of order or left over");
    }

    private static void Write(BinaryWriter writer, string name) => writer.Write([(byte)name.Length, .. Encoding.ASCII.GetBytes(name)]);

    private static string ReadName(BinaryReader reader) => Encoding.ASCII.GetString(reader.ReadBytes(reader.ReadByte()));

    private static Sums ReadSums(BinaryReader reader)
    {
        var experts = new Dictionary<string, ExpertSums>();
        for (var left = reader.ReadByte(); left > 0; left--)
            experts[ReadName(reader)] = new([.. Enumerable.Range(0, ExpertSums.Count).Select(_ => (long)reader.ReadInt32())]);
        return new(experts);
    }
}
