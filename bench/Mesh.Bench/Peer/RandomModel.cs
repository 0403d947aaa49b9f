using System.Text;
using Mesh.Bench.Running;
using Mesh.Inference.Gguf;

namespace Mesh.Bench.Peer;

/// <summary>
/// A hybrid and a sliding-window model with the layers of the real ones and random Q4_0 weights. They cost what the real ones cost, and write nonsense.
/// Tokenizers and templates come from tests/fetch. The hybrid has Qwen3's vocabulary of 151,936 tokens instead of its own 248,320.
/// </summary>
internal sealed class RandomModel
{
    public const string Hybrid = "qwen35-2b", Sliding = "gemma3-1b";

    private const uint F32 = 0, Q4 = 2, UInt32Value = 4, Int32Value = 5, FloatValue = 6, TextValue = 8, ArrayValue = 9;
    private const int Alignment = 32, BlockWeights = 32, BlockBytes = 18, Head = 256;
    private const string TemplateKey = "tokenizer.chat_template";

    private readonly Dictionary<string, object> _values = [];
    private readonly List<(string Name, long[] Shape, float? Constant)> _tensors = [];
    private readonly GgufFile _tokenizer;
    private readonly string _architecture;
    private readonly int _width;

    private RandomModel(string architecture, string tokenizer, int layers, int width, int feedForward, int heads, int kvHeads, int context)
    {
        (_architecture, _width, _tokenizer) = (architecture, width, GgufFile.Read(Fetched("models", $"{tokenizer}.gguf")));
        _values["general.architecture"] = architecture;
        Set(("block_count", layers), ("embedding_length", width), ("feed_forward_length", feedForward), ("context_length", context), ("attention.head_count", heads),
            ("attention.head_count_kv", kvHeads), ("attention.key_length", Head), ("attention.value_length", Head),
            ("attention.layer_norm_rms_epsilon", 1e-6f), ("rope.freq_base", 1e6f));
        Matrix("token_embd", width, _tokenizer.Strings("tokenizer.ggml.tokens")!.Count);
        Norm("output_norm", width);
        for (var layer = 0; layer < layers; layer++)
        {
            Norm($"blk.{layer}.attn_norm", width);
            Norm($"blk.{layer}.post_attention_norm", width);
            Matrix($"blk.{layer}.ffn_gate", width, feedForward);
            Matrix($"blk.{layer}.ffn_up", width, feedForward);
            Matrix($"blk.{layer}.ffn_down", feedForward, width);
        }
    }

    /// <exception cref="BenchException">tests/fetch has not run.</exception>
    public static void Write(string name, string path) => (name == Hybrid ? Qwen35() : Gemma3()).Write(path);

    /// <summary>Three layers of gated delta net, then one of gated attention.</summary>
    private static RandomModel Qwen35()
    {
        const int Layers = 24, Width = 2048, Heads = 8, KvHeads = 2, StateHeads = 16, State = 128, Inner = StateHeads * State, Kernel = 4;
        var model = new RandomModel("qwen35", "qwen3", Layers, Width, feedForward: 6144, Heads, KvHeads, context: 262_144);
        model._values[TemplateKey] = File.ReadAllText(Fetched("templates-without-cases", "qwen3.5.jinja"));
        model.Set(("full_attention_interval", 4), ("rope.dimension_count", 64), ("rope.dimension_sections", (int[])[11, 11, 10, 0]), ("ssm.conv_kernel", Kernel),
            ("ssm.inner_size", Inner), ("ssm.state_size", State), ("ssm.time_step_rank", StateHeads), ("ssm.group_count", StateHeads));
        for (var layer = 0; layer < Layers; layer++)
        {
            var block = $"blk.{layer}.";
            if (layer % 4 == 3)
            {
                model.Attention(block, Heads, KvHeads, isGated: true);
                continue;
            }
            model.Matrix(block + "attn_qkv", Width, 3 * Inner);
            model.Matrix(block + "attn_gate", Width, Inner);
            model.Matrix(block + "ssm_alpha", Width, StateHeads);
            model.Matrix(block + "ssm_beta", Width, StateHeads);
            model.Matrix(block + "ssm_out", Inner, Width);
            model.Norm(block + "ssm_norm", State);
            model._tensors.AddRange((block + "ssm_conv1d.weight", [Kernel, 3 * Inner], 0.3f), (block + "ssm_dt.bias", [StateHeads], 0f), (block + "ssm_a", [StateHeads], -0.01f));
        }
        return model;
    }

    /// <summary>Five layers with a window, then a global one.</summary>
    private static RandomModel Gemma3()
    {
        const int Layers = 26, Width = 1152, Heads = 4, KvHeads = 1;
        var model = new RandomModel("gemma3", "gemma3", Layers, Width, feedForward: 6912, Heads, KvHeads, context: 32_768);
        model.Set(("attention.sliding_window", 512));
        for (var layer = 0; layer < Layers; layer++)
        {
            model.Attention($"blk.{layer}.", Heads, KvHeads, isGated: false);
            model.Norm($"blk.{layer}.ffn_norm", Width);
            model.Norm($"blk.{layer}.post_ffw_norm", Width);
        }
        return model;
    }

    private static string Fetched(string folder, string file) => Path.Combine(Models.Fetched, "families", folder, file) is var path && File.Exists(path)
        ? path
        : throw new BenchException($"This model needs '{path}'. Run tests/fetch, or name a GGUF file instead.");

    private static long BytesOf(long[] shape, float? constant) =>
        shape.Aggregate((a, b) => a * b) is var count && constant is null ? count / BlockWeights * BlockBytes : count * sizeof(float);

    private static long Aligned(long bytes) => (bytes + Alignment - 1) / Alignment * Alignment;

    private static void WriteText(BinaryWriter to, string text)
    {
        to.Write((long)Encoding.UTF8.GetByteCount(text));
        to.Write(Encoding.UTF8.GetBytes(text));
    }

    private static void WriteValue(BinaryWriter to, object value)
    {
        to.Write(value switch { string => TextValue, int => UInt32Value, float => FloatValue, _ => ArrayValue });
        switch (value)
        {
            case string text:
                WriteText(to, text);
                break;
            case int or float:
                to.Write(value as int? ?? BitConverter.SingleToInt32Bits((float)value));
                break;
            case int[] numbers:
                to.Write(Int32Value);
                to.Write((long)numbers.Length);
                Array.ForEach(numbers, to.Write);
                break;
        }
    }

    /// <summary>The scales alternate in sign, so that the weights have the mean 0. Their deviation is 0.02.</summary>
    private static byte[] Weights(long bytes, Random random)
    {
        var blocks = new byte[bytes];
        random.NextBytes(blocks);
        for (var at = 0; at < bytes; at += BlockBytes)
            BitConverter.TryWriteBytes(blocks.AsSpan(at), (Half)(blocks[at] % 2 == 0 ? 0.0043f : -0.0043f));
        return blocks;
    }

    private void Set(params ReadOnlySpan<(string Key, object Value)> values)
    {
        foreach (var (key, value) in values)
            _values[$"{_architecture}.{key}"] = value;
    }

    private void Matrix(string name, int inputs, int outputs) => _tensors.Add(($"{name}.weight", [inputs, outputs], null));

    private void Norm(string name, int length) => _tensors.Add(($"{name}.weight", [length], 1f));

    private void Attention(string block, int heads, int kvHeads, bool isGated)
    {
        Matrix(block + "attn_q", _width, heads * Head * (isGated ? 2 : 1));
        Matrix(block + "attn_k", _width, kvHeads * Head);
        Matrix(block + "attn_v", _width, kvHeads * Head);
        Matrix(block + "attn_output", heads * Head, _width);
        Norm(block + "attn_q_norm", Head);
        Norm(block + "attn_k_norm", Head);
    }

    private void Write(string path)
    {
        var source = File.ReadAllBytes(_tokenizer.Path);
        var copied = _tokenizer.Entries.Where(entry => entry.Key.StartsWith("tokenizer.", StringComparison.Ordinal) && !_values.ContainsKey(entry.Key)).ToArray();
        using var to = new BinaryWriter(File.Create(path));
        to.Write("GGUF"u8);
        to.Write(3);
        to.Write((long)_tensors.Count);
        to.Write((long)_values.Count + copied.Length);
        foreach (var (key, value) in _values)
        {
            WriteText(to, key);
            WriteValue(to, value);
        }
        foreach (var (_, (start, length)) in copied)
            to.Write(source, (int)start, (int)length);
        var offset = 0L;
        foreach (var (name, shape, constant) in _tensors)
        {
            WriteText(to, name);
            to.Write(shape.Length);
            Array.ForEach(shape, to.Write);
            to.Write(constant is null ? Q4 : F32);
            to.Write(offset);
            offset += Aligned(BytesOf(shape, constant));
        }
        var random = new Random(1);
        foreach (var (_, shape, constant) in _tensors)
        {
            Pad();
            var bytes = BytesOf(shape, constant);
            to.Write(constant is { } number ? [.. Enumerable.Repeat(BitConverter.GetBytes(number), (int)bytes / sizeof(float)).SelectMany(word => word)] : Weights(bytes, random));
        }
        Pad();

        void Pad() => to.Write(new byte[Aligned(to.BaseStream.Position) - to.BaseStream.Position]);
    }
}
