using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Ollama;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

/// <summary>Starts each program when a test first needs it. A model is named after what it does: chats, calls, reasons, sees or embeds.</summary>
public sealed class RunningPrograms : IAsyncLifetime
{
    /// <summary>The tiny model writes its call after this tag. Ollama has no bias that could make it write the tag.</summary>
    private const string CallTemplate = """
        {{ range .Tools }}{{ . }}{{ end }}{{ range .Messages }}{{ .Content }}{{ if .ToolCalls }}{{ range .ToolCalls -}}
        {"name": "{{ .Function.Name }}", "arguments": {{ .Function.Arguments }}}{{ end }}{{ end }}{{ end }}<tool_call>
        """;

    private readonly Dictionary<string, LlamaServer> _llamas = [];
    private readonly HashSet<string> _created = [];
    private readonly TemporaryFolder _folder = new();
    private OllamaServer? _ollama;

    public StandInServer Vllm { get; private set; } = null!;

    public StandInServer LmStudio { get; private set; } = null!;

    public static string FileOf(string model) => model switch
    {
        "chats" => Shared("models/smollm2-135m-instruct.Q4_1.gguf"),
        "embeds" => Shared("families/models/bert.gguf"),
        "reasons" => TodayModels.Path("qwen35"),
        "sees" => TodayModels.Path("gemma3"),
        _ => TodayModels.Path("qwen3"),
    };

    public async Task InitializeAsync()
    {
        (Vllm, LmStudio) = ((await StandInServer.StartAsync()).AsVllm(), (await StandInServer.StartAsync()).AsLmStudio());
        Vllm.Models = LmStudio.Models = ["chats", "calls", "reasons", "sees", "embeds"];
    }

    public async Task<LlamaServer> LlamaAsync(string model)
    {
        string[] options = model switch { "sees" => ["--mmproj", TodayModels.Projector("gemma3")], "embeds" => ["--embeddings"], _ => [] };
        if (!_llamas.TryGetValue(model, out var server))
            _llamas[model] = server = new(FileOf(model), ["--alias", model, "-c", "1024", "-np", "1", .. options]);
        await server.ReadyAsync();
        return server;
    }

    public async Task<OllamaServer> OllamaAsync(string model)
    {
        OllamaServer.SkipUnlessInstalled();
        var file = $"FROM {(model == "calls" ? WithoutLeadingBreak(FileOf(model)) : FileOf(model))}\nPARAMETER num_thread 1\nPARAMETER num_ctx 1024\n" + model switch
        {
            "sees" => $"FROM {TodayModels.Projector("gemma3")}",
            "reasons" => "RENDERER qwen3.5\nPARSER qwen3.5",
            "calls" => $"TEMPLATE \"\"\"{CallTemplate}\"\"\"",
            _ => "",
        };
        _ollama ??= await OllamaServer.StartAsync();
        if (_created.Add(model))
            await _ollama.CreateAsync(model, file);
        return _ollama;
    }

    public async Task DisposeAsync()
    {
        foreach (var server in new IAsyncDisposable?[] { Vllm, LmStudio, _ollama }.Concat(_llamas.Values).OfType<IAsyncDisposable>())
            await server.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>The model's call is one token that begins with a line break. Ollama loses a call that shares its token with text.</summary>
    private string WithoutLeadingBreak(string model)
    {
        var (bytes, path) = (File.ReadAllBytes(model), Path.Combine(_folder.Path, "calls.gguf"));
        "{Ċ"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("Ċ{\"name"u8)));
        File.WriteAllBytes(path, bytes);
        return path;
    }

    private static string Shared(string file)
    {
        var path = Path.GetFullPath(Path.Combine(Checkout.Root, "..", "shared", file));
        Skip.IfNot(File.Exists(path), "The shared folder with models is not beside this repository.");
        return path;
    }
}

[CollectionDefinition(nameof(RunningPrograms))]
public sealed class RunningProgramsCollection : ICollectionFixture<RunningPrograms>;
