using System.Text;
using Mesh.Testing;
using Mesh.Testing.Ollama;
using Router.Api.Tests.Serving;

namespace Router.Api.Tests.Protocols.Ollama;

/// <summary>The real Ollama, and a whole router on the folder that it wrote.</summary>
[CollectionDefinition(nameof(OllamaFolder))]
public sealed class OllamaFolderUsers : ICollectionFixture<OllamaFolder>;

/// <inheritdoc cref="OllamaFolderUsers"/>
public sealed class OllamaFolder : IAsyncLifetime, IDisposable
{
    private const string ChatMl = """"
        TEMPLATE """{{ range .Messages }}<|im_start|>{{ .Role }}
        {{ .Content }}<|im_end|>
        {{ end }}<|im_start|>assistant
        """
        """";

    private readonly TemporaryFolder _files = new();
    private OllamaServer? _ollama;
    private WholeRouter? _mesh;

    internal OllamaServer Ollama => Started(_ollama);

    internal WholeRouter Mesh => Started(_mesh);

    public async Task InitializeAsync()
    {
        if (!OllamaServer.IsInstalled)
            return;
        _ollama = await OllamaServer.StartAsync();
        await _ollama.CreateAsync("base", $"FROM {Checkout.Model("arithmetic")}\n{ChatMl}");
        await _ollama.CreateAsync("guide", """
            FROM base
            SYSTEM You count clocks.
            MESSAGE user What is 1 + 1?
            MESSAGE assistant 2
            PARAMETER num_predict 3
            PARAMETER temperature 0
            PARAMETER stop <|im_start|>
            PARAMETER num_batch 64
            LICENSE Free for all.
            """);
        await _ollama.CreateAsync("short", "FROM base\nPARAMETER stop 2\nPARAMETER temperature 0\nPARAMETER num_ctx 96");
        await _ollama.CreateAsync("worn", $"FROM {WithoutTemplate("code")}\nTEMPLATE \"[INST] {{{{ .System }}}} {{{{ .Prompt }}}} [/INST]\"");
        await _ollama.CreateAsync("young", $"FROM {WithoutTemplate("unix")}");
        _mesh = await WholeRouter.StartAsync($"ollama:{_ollama.Models}");
        await _mesh.ReachesAsync("ready ready ready");
    }

    /// <summary>A copy of a bundled model in which the key of the chat template has another name.</summary>
    public string WithoutTemplate(string model)
    {
        var path = Path.Combine(_files.Path, $"{model}.gguf");
        var text = Encoding.Latin1.GetString(File.ReadAllBytes(Checkout.Model(model)));
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes(text.Replace("tokenizer.chat_template", "unrelated.some_old_text")));
        return path;
    }

    public async Task DisposeAsync()
    {
        if (_mesh is not null)
            await _mesh.DisposeAsync();
        if (_ollama is not null)
            await _ollama.DisposeAsync();
    }

    public void Dispose() => _files.Dispose();

    private static T Started<T>(T? part) where T : class
    {
        OllamaServer.SkipUnlessInstalled();
        return part!;
    }
}
