using System.Buffers.Binary;
using System.Text;

namespace Mesh.Testing.Models;

/// <summary>Copies of a model file whose weights are not what the file says: same header, same size, same types.</summary>
public static class ForgedModel
{
    private const int Q8 = 8, BlockElements = 32, BlockBytes = 2 + BlockElements;

    /// <summary>Every block of 32 weights has 16 levels, as in llama.cpp's Q4_0, where the original has 255.</summary>
    public static void RoundTo4Bits(string source, string target) => Copy(source, target, _ => true, block =>
    {
        var scale = (float)BinaryPrimitives.ReadHalfLittleEndian(block);
        sbyte greatest = 0;
        foreach (var weight in block[2..])
            if (Math.Abs((int)(sbyte)weight) > Math.Abs((int)greatest))
                greatest = (sbyte)weight;
        var level = greatest / -8f;
        BinaryPrimitives.WriteHalfLittleEndian(block, (Half)(level * scale));
        foreach (ref var weight in block[2..])
            weight = level == 0 ? (byte)0 : (byte)(sbyte)Math.Clamp(MathF.Round((sbyte)weight / level), -8, 7);
    });

    /// <summary>A layer whose two outputs are 0 adds nothing to what goes through it: it may as well not be there.</summary>
    public static void SkipLayer(string source, string target, int layer) => Copy(
        source, target, name => name == $"blk.{layer}.attn_output.weight" || name == $"blk.{layer}.ffn_down.weight", block => block.Clear());

    private static void Copy(string source, string target, Func<string, bool> isChanged, Action<Span<byte>> change)
    {
        var bytes = File.ReadAllBytes(source);
        foreach (var (name, offset, blocks) in Tensors(bytes))
            for (var i = 0; i < blocks && isChanged(name); i++)
                change(bytes.AsSpan(offset + i * BlockBytes, BlockBytes));
        File.WriteAllBytes(target, bytes);
    }

    /// <summary>Those of type Q8_0, which hold all weights but the norms in the embedded models.</summary>
    private static List<(string Name, int Offset, int Blocks)> Tensors(byte[] file)
    {
        using var reader = new BinaryReader(new MemoryStream(file), Encoding.UTF8);
        reader.ReadUInt64();
        var (tensors, values) = (reader.ReadUInt64(), reader.ReadUInt64());
        for (var i = 0ul; i < values; i++)
        {
            reader.Text();
            reader.Skip(reader.ReadUInt32());
        }
        var found = new List<(string Name, int Offset, int Blocks)>();
        for (var i = 0ul; i < tensors; i++)
        {
            var (name, elements) = (reader.Text(), 1L);
            for (var dimensions = reader.ReadUInt32(); dimensions > 0; dimensions--)
                elements *= reader.ReadInt64();
            var (type, offset) = (reader.ReadUInt32(), reader.ReadInt64());
            if (type == Q8)
                found.Add((name, (int)offset, (int)(elements / BlockElements)));
        }
        var start = (int)((reader.BaseStream.Position + 31) / 32 * 32);
        return [.. found.Select(t => (t.Name, start + t.Offset, t.Blocks))];
    }
}
