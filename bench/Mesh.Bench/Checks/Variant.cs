using System.Runtime.InteropServices;
using System.Text;
using Mesh.Bench.Peer;
using Mesh.Bench.Servers;
using Mesh.Inference.Gguf;

namespace Mesh.Bench.Checks;

/// <summary>A changed copy of a GGUF file of the architecture llama.</summary>
/// <param name="Id">The name of its file, and so of its expert.</param>
/// <param name="WriteAsync">Gets the original and the path of the copy.</param>
internal sealed record Variant(string Id, Func<GgufFile, string, Task> WriteAsync)
{
    public static Variant Quantized(string type) => new(type.ToLowerInvariant().Replace('_', '-'),
        (model, path) => QuantizeAsync("--allow-requantize", model.Path, path, type));

    /// <param name="layers">Those to remove, of the number that there are.</param>
    public static Variant Pruned(string id, Func<int, IEnumerable<int>> layers) => new(id,
        (model, path) => QuantizeAsync("--prune-layers", string.Join(',', layers(LayersOf(model))), model.Path, path, "COPY"));

    /// <summary>As after a download that left out a twentieth of the file.</summary>
    public static Variant Hole { get; } = Edited("hole", (_, bytes) => bytes.AsSpan(bytes.Length / 2, bytes.Length / 20).Clear());

    public static Variant Flipped { get; } = Edited("flipped", (model, bytes) =>
    {
        var (random, start) = (new Random(1), (int)model.Parts[0].DataStart);
        for (var left = (bytes.Length - start) / 10_000; left > 0; left--)
            bytes[random.Next(start, bytes.Length)] ^= 0xFF;
    });

    /// <summary>Markers that the model has never seen. They are as long as its own, so nothing in the file moves.</summary>
    public static Variant WrongTemplate { get; } = Edited("template", (model, bytes) =>
    {
        var entry = EntryOf(model, bytes, "tokenizer.chat_template");
        Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(entry).Replace("<|im_start|>", "<start_turn>").Replace("<|im_end|>", "<end_turn>"), entry);
    });

    public static Variant Swapped { get; } = Edited("swapped", (model, bytes) =>
    {
        for (var layer = 0; layer < LayersOf(model); layer++)
        {
            var gate = DataOf(model, bytes, $"blk.{layer}.ffn_gate.weight");
            var up = DataOf(model, bytes, $"blk.{layer}.ffn_up.weight");
            var held = gate.ToArray();
            up.CopyTo(gate);
            held.CopyTo(up);
        }
    });

    /// <summary>As from a converter that takes the model for a Gemma, whose norms are stored less 1.</summary>
    public static Variant ShiftedNorms { get; } = Edited("norms", (model, bytes) =>
    {
        foreach (var tensor in model.Tensors.Where(tensor => tensor.Name.EndsWith("_norm.weight", StringComparison.Ordinal)))
            foreach (ref var weight in MemoryMarshal.Cast<byte, float>(DataOf(model, bytes, tensor.Name)))
                weight++;
    });

    /// <param name="key">Of a float in the header.</param>
    public static Variant With(string id, string key, float value) =>
        Edited(id, (model, bytes) => BitConverter.TryWriteBytes(EntryOf(model, bytes, key)[^sizeof(float)..], value));

    private static Variant Edited(string id, Action<GgufFile, byte[]> edit) => new(id, async (model, path) =>
    {
        var bytes = await File.ReadAllBytesAsync(model.Path);
        edit(model, bytes);
        await File.WriteAllBytesAsync(path, bytes);
    });

    private static int LayersOf(GgufFile model) => (int)model.Number("llama.block_count")!;

    private static Span<byte> EntryOf(GgufFile model, byte[] bytes, string key) =>
        bytes.AsSpan((int)model.Entries[key].Start, (int)model.Entries[key].Length);

    private static Span<byte> DataOf(GgufFile model, byte[] bytes, string name)
    {
        var tensor = model.Tensors.Single(one => one.Name == name);
        return bytes.AsSpan((int)(model.Parts[0].DataStart + tensor.Offset), (int)tensor.Bytes);
    }

    private static Task<string> QuantizeAsync(params string[] words) => Commands.RunAsync(
        [.. PeerServer.Command.Replace("llama-server", "llama-quantize").Split(' ', StringSplitOptions.RemoveEmptyEntries), .. words]);
}
