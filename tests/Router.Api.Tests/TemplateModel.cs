using System.Buffers.Binary;
using System.Text;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Router.Api.Tests;

/// <summary>An embedded model with another chat template.</summary>
public class TemplateModel : IDisposable
{
    private const int FirstField = 24, CountAt = 16, Alignment = 32, TextType = 8, Control = 3;
    private readonly TemporaryFolder _folder = new();
    private readonly string _path;
    private readonly Lazy<ModelTokenizer> _tokenizer;

    /// <param name="controls">Control tokens, which take the place of the last ones of the vocabulary.</param>
    public TemplateModel(string template, params string[] controls)
    {
        _path = Path.Combine(_folder.Path, "model.gguf");
        _tokenizer = new(() => ModelTokenizer.Load(_path));
        var model = File.ReadAllBytes(Checkout.Model("generalist"));
        var before = model.Length;
        var name = "tokenizer.chat_template"u8;
        // The file's own template gets another name.
        if (model.AsSpan().IndexOf(name) is >= 0 and var at)
            model[at + name.Length - 1] = (byte)'_';
        model = WithControls(model, controls);
        BinaryPrimitives.WriteInt64LittleEndian(model.AsSpan(CountAt), BinaryPrimitives.ReadInt64LittleEndian(model.AsSpan(CountAt)) + 1);
        // What lies behind the new field must stay aligned: a comment fills it up.
        var text = template + "{#";
        var length = sizeof(long) + name.Length + sizeof(int) + sizeof(long) + Encoding.UTF8.GetByteCount(text) + 2 + model.Length - before;
        text += new string(' ', (Alignment - length % Alignment) % Alignment) + "#}";
        using var file = new BinaryWriter(File.Create(_path));
        file.Write(model.AsSpan(0, FirstField));
        file.Write((long)name.Length);
        file.Write(name);
        file.Write(TextType);
        file.Write((long)Encoding.UTF8.GetByteCount(text));
        file.Write(Encoding.UTF8.GetBytes(text));
        file.Write(model.AsSpan(FirstField));
    }

    /// <summary>With room for prompts that tell of tools.</summary>
    internal ScriptedWorkers Experts
    {
        get
        {
            var experts = new ScriptedWorkers { ModelPath = _path, Fingerprint = Tokenizer.Fingerprint, ContextLength = 4096 };
            foreach (var name in new[] { "alpha", "beta", "gamma" })
                experts.Put(name, Mesh.Contracts.Experts.ExpertState.Ready);
            return experts;
        }
    }

    internal ModelTokenizer Tokenizer => _tokenizer.Value;

    internal Task<RouterHost> StartAsync(string answer) => RouterHost.StartAsync(Experts, new ScriptedLoop { Answer = answer });

    public void Dispose()
    {
        if (_tokenizer.IsValueCreated)
            _tokenizer.Value.Dispose();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    private static byte[] WithControls(byte[] model, string[] controls)
    {
        // Each list: its name, two types and the number of its elements.
        var at = After("tokenizer.ggml.tokens"u8);
        var count = (int)BinaryPrimitives.ReadInt64LittleEndian(model.AsSpan(at - sizeof(long)));
        for (var i = 0; i < count - controls.Length; i++)
            at += sizeof(long) + (int)BinaryPrimitives.ReadInt64LittleEndian(model.AsSpan(at));
        foreach (var control in controls)
        {
            var text = Encoding.UTF8.GetBytes(control);
            var old = sizeof(long) + (int)BinaryPrimitives.ReadInt64LittleEndian(model.AsSpan(at));
            model = [.. model.AsSpan(0, at), .. BitConverter.GetBytes((long)text.Length), .. text, .. model.AsSpan(at + old)];
            at += sizeof(long) + text.Length;
        }
        var types = After("tokenizer.ggml.token_type"u8);
        for (var i = count - controls.Length; i < count; i++)
            BinaryPrimitives.WriteInt32LittleEndian(model.AsSpan(types + i * sizeof(int)), Control);
        return model;

        int After(ReadOnlySpan<byte> name) => model.AsSpan().IndexOf(name) + name.Length + 2 * sizeof(int) + sizeof(long);
    }
}
