using System.Buffers.Binary;
using System.Text;

namespace Mesh.Testing.Models;

/// <summary>A copy of a bundled model whose vocabulary is padded, as that of the larger Qwen2.5 models is.</summary>
public static class PaddedModel
{
    private const int Unused = 5, Alignment = 32, BlockElements = 32, BlockBytes = 34;

    /// <summary>The padding tokens get the weights of the first tokens, so they are as probable as those.</summary>
    public static void Write(string source, string target, int padding)
    {
        var bytes = File.ReadAllBytes(source);
        using var reader = new BinaryReader(new MemoryStream(bytes));
        using var writer = new BinaryWriter(File.Create(target));
        var copied = 0;
        reader.ReadUInt64();
        var (tensors, values) = (reader.ReadInt64(), reader.ReadInt64());
        for (var i = 0; i < values; i++)
        {
            var (key, type, at) = (reader.Text(), reader.ReadUInt32(), At());
            reader.Skip(type);
            if (key is not ("llama.vocab_size" or "tokenizer.ggml.tokens" or "tokenizer.ggml.token_type"))
                continue;
            // An array begins with the type of its elements.
            var size = Pad(type == 9 ? at + sizeof(uint) : at);
            Flush();
            for (var token = size; token < size + padding; token++)
                if (key == "tokenizer.ggml.token_type")
                    writer.Write(Unused);
                else if (key == "tokenizer.ggml.tokens" && Encoding.UTF8.GetBytes($"[PAD{token}]") is var name)
                {
                    writer.Write(name.LongLength);
                    writer.Write(name);
                }
        }
        var (shift, grown) = (0L, new List<(int Offset, int RowBytes, int Rows)>());
        for (var i = 0; i < tensors; i++)
        {
            var (name, dimensions, at) = (reader.Text(), reader.ReadInt32(), At());
            reader.ReadBytes(dimensions * sizeof(long) + sizeof(uint));
            var offset = reader.ReadInt64();
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(At() - sizeof(long)), offset + shift);
            if (name is not ("token_embd.weight" or "output.weight"))
                continue;
            grown.Add(((int)offset, BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at)) / BlockElements * BlockBytes, Pad(at + sizeof(long))));
            shift += padding * grown[^1].RowBytes;
        }
        Flush();
        writer.Write(new byte[-writer.BaseStream.Position & (Alignment - 1)]);
        var start = copied += -copied & (Alignment - 1);
        foreach (var (offset, rowBytes, count) in grown)
        {
            reader.BaseStream.Position = start + offset + count * rowBytes;
            Flush();
            writer.Write(bytes.AsSpan(start + offset, padding * rowBytes));
        }
        writer.Write(bytes.AsSpan(copied));

        int At() => (int)reader.BaseStream.Position;

        void Flush()
        {
            writer.Write(bytes.AsSpan(copied..At()));
            copied = At();
        }

        int Pad(int at)
        {
            var size = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at));
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), size + padding);
            return size;
        }
    }
}
