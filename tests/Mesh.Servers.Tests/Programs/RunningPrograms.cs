using Mesh.Testing;
using Mesh.Testing.Ollama;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

/// <summary>Starts each program when a test first needs it.</summary>
public sealed class RunningPrograms : IAsyncLifetime
{
    private readonly Dictionary<string, LlamaServer> _llamas = [];
    private readonly HashSet<string> _created = [];
    private readonly TemporaryFolder _folder = new();
    private OllamaServer? _ollama;

    public StandInServer Vllm { get; private set; } = null!;

    public StandInServer Sglang { get; private set; } = null!;

    public StandInServer LmStudio { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        (Vllm, LmStudio) = ((await StandInServer.StartAsync()).AsVllm(), (await StandInServer.StartAsync()).AsLmStudio());
        Sglang = (await StandInServer.StartAsync()).AsSglang();
        Vllm.Models = Sglang.Models = LmStudio.Models = [.. ServerModels.All];
    }

    public async Task<LlamaServer> LlamaAsync(string model)
    {
        if (!_llamas.TryGetValue(model, out var server))
            _llamas[model] = server = ServerModels.StartLlama(model, model);
        await server.ReadyAsync();
        return server;
    }

    public async Task<OllamaServer> OllamaAsync(string model)
    {
        OllamaServer.SkipUnlessInstalled();
        _ollama ??= await OllamaServer.StartAsync();
        if (_created.Add(model))
            await _ollama.CreateAsync(model, ServerModels.ModelfileOf(model, _folder.Path));
        return _ollama;
    }

    public async Task DisposeAsync()
    {
        foreach (var server in new IAsyncDisposable?[] { Vllm, Sglang, LmStudio, _ollama }.Concat(_llamas.Values).OfType<IAsyncDisposable>())
            await server.DisposeAsync();
        _folder.Dispose();
    }
}

[CollectionDefinition(nameof(RunningPrograms))]
public sealed class RunningProgramsCollection : ICollectionFixture<RunningPrograms>;
