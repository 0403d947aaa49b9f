using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Testing;

namespace Mesh.Bench.Servers;

/// <summary>Five servers with one model, and a mesh that has them all.</summary>
internal sealed class ServerSetup : IAsyncDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("mesh-bench-");
    private readonly Stack<Server> _started = [];

    public HttpClient Router { get; private set; } = null!;

    /// <summary>Each may use all cores.</summary>
    public (string Title, ModelClient Server)[] Singles { get; private set; } = [];

    /// <summary>They have one core each, and the same name.</summary>
    public ModelClient[] Pinned { get; private set; } = [];

    public async Task StartAsync(string model)
    {
        var (ollama, near, far) = (await OllamaAsync(model), await LlamaAsync(model, "near"), await LlamaAsync(model, "far"));
        Singles = [("llama-server", near), ("Ollama", ollama), ("llama-server on a joined machine", far)];
        Pinned = [await LlamaAsync(model, "pinned", core: 0), await LlamaAsync(model, "pinned", core: 1)];
        var mesh = Start(
            _ => [Commands.Mesh, "serve", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={Ports.Free(1)[0]}"],
            string.Join(';', new[] { near, ollama }.Concat(Pinned).Select(AddressOf)));
        Router = mesh.Client;
        await Commands.GatewayAsync(mesh);
        var settling = Task.Delay(Server.Settling);
        var token = JsonElement.Parse(await Commands.RunAsync(mesh, "invite", "--name", "sam", "--own", "--json")).GetProperty("token").GetString()!;
        Start(_ => [Commands.Mesh, "join", token, "--models", AddressOf(far)]);
        await Eventually.AnswersAsync(
            async () => (await Router.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray()
                .Count(expert => expert.GetProperty("state").ValueEquals("ready")) == Singles.Length + Pinned.Length,
            "the mesh has every server's model");
        await settling;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _started)
            await server.DisposeAsync();
        _home.Delete(recursive: true);
    }

    private static string AddressOf(ModelClient server) => $"server:{server.Http.BaseAddress}";

    private async Task<ModelClient> LlamaAsync(string model, string name, int? core = null)
    {
        string[] launcher = core is null ? [] : ["taskset", "-c", $"{core}"], threads = core is null ? [] : ["-t", "1"];
        var server = Start(port => [.. launcher, .. PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), "--alias", name, .. threads]);
        await server.FirstAnswerAsync();
        return new(server.Client, name);
    }

    private async Task<ModelClient> OllamaAsync(string model)
    {
        await Commands.RunAsync(["env", "ollama", "help"]);
        var (client, file) = (new ModelClient(Start(port => [.. Ollama(port), "serve"]).Client, "other"), Path.Combine(_home.FullName, "Modelfile"));
        await Eventually.AnswersAsync(async () => await client.Http.GetStringAsync("/api/version") != "", "Ollama answers");
        await File.WriteAllTextAsync(file, $"FROM {model}");
        await Commands.RunAsync([.. Ollama(client.Http.BaseAddress!.Port), "create", client.Model, "-f", file]);
        await client.AskAsync(0, tokens: 2);
        return client;

        string[] Ollama(int port) =>
            ["env", $"HOME={_home}", $"OLLAMA_MODELS={_home}/models", $"OLLAMA_HOST=127.0.0.1:{port}", "OLLAMA_NO_CLOUD=1", "OLLAMA_KEEP_ALIVE=-1", "ollama"];
    }

    private Server Start(Func<int, string[]> command, string models = "")
    {
        _started.Push(new(command, models));
        return _started.Peek();
    }
}
