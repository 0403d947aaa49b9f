using System.Collections.Concurrent;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Mesh.Testing;
using Mesh.Testing.Ollama;
using Mesh.Testing.Servers;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.EndToEnd.Tests.Servers;

/// <summary>
/// A mesh with one model of its own, an Ollama, five llama-servers and the own machine sam. Their models are called like <c>ollama-sees</c> and <c>llama-sees</c>.
/// Sam brings the llama-servers <c>far</c> and <c>twin</c>, and its own door. Every llama-server needs <see cref="Key"/>. All starts with the first test.
/// </summary>
public abstract class MeshWithServers(bool isServed, params string[] settings) : IAsyncLifetime
{
    public const string KeyVariable = "MESH_KEY_WALK";
    public const int LongContext = 8192;

    private readonly Dictionary<string, LlamaServer> _llamas = [];
    private readonly Stack<Func<ValueTask>> _started = [];
    private readonly List<JoinedProcess> _machines = [];
    private readonly ConcurrentQueue<string> _lines = [];
    private Task? _starting;

    public static string Key { get; } = $"sk-{Guid.NewGuid():N}";

    public TemporaryFolder Folder { get; } = new();

    public JoinableMesh Host { get; private set; } = null!;

    public OllamaServer Ollama { get; private set; } = null!;

    public Uri Door { get; private set; } = null!;

    public string KeyFile => Path.Combine(Folder.Path, "key");

    /// <summary>Holds the data folders of the joined machines.</summary>
    public string Machines => Path.Combine(Folder.Path, "machines");

    public LlamaServer this[string model] => _llamas[model];

    public static string AddressOf(LlamaServer server) => $"server:{server.Url}?key_env={KeyVariable}";

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>A fixture cannot skip its tests, so they call this.</summary>
    public Task ReadyAsync() => _starting ??= StartAsync();

    public HttpClient ServerOf(string model) => _llamas.GetValueOrDefault(model)?.Client ?? Ollama.Client;

    /// <summary>It runs until the mesh ends.</summary>
    public async Task<LlamaServer> StartLlamaAsync(string model, string alias)
    {
        var server = ServerModels.StartLlama(model, alias, model == "chats" ? LongContext : 1024, "--api-key", Key);
        _started.Push(server.DisposeAsync);
        _llamas.TryAdd(alias, server);
        server.Client.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        await server.ReadyAsync();
        return server;
    }

    public async Task JoinAsync(string name, string models, int door, params string[] invitation)
    {
        string[] launcher = ["env", $"Mesh__Port={door}", "Logging__LogLevel__Default=Debug"];
        _machines.Add(new(Path.Combine(Machines, name), await Host.InviteAsync(name, invitation), launcher, models));
        _started.Push(_machines[^1].DisposeAsync);
    }

    /// <summary>What all services and machines have written.</summary>
    public async Task<List<string>> LogsAsync()
    {
        List<string> lines = [.. _lines, .. _machines.Select(machine => machine.Said)];
        foreach (var resource in isServed ? [] : Host.App.Services.GetRequiredService<DistributedApplicationModel>().Resources.ToArray())
            await foreach (var batch in Host.App.Services.GetRequiredService<ResourceLoggerService>().GetAllAsync(resource))
                lines.AddRange(batch.Select(line => line.Content));
        return lines;
    }

    public async Task DisposeAsync()
    {
        foreach (var stop in _started)
            await stop();
        Environment.SetEnvironmentVariable(KeyVariable, null);
        Folder.Dispose();
    }

    private async Task StartAsync()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Needs Linux.");
        Skip.If(!isServed && DaprPrograms.Missing is not null, DaprPrograms.Missing);
        OllamaServer.SkipUnlessInstalled();
        Environment.SetEnvironmentVariable(KeyVariable, Key);
        await File.WriteAllTextAsync(KeyFile, Key + "\n");
        Ollama = await OllamaServer.StartAsync();
        _started.Push(Ollama.DisposeAsync);
        await Task.WhenAll([.. ServerModels.All.Select(model => StartLlamaAsync(model, $"llama-{model}")), StartLlamaAsync("chats", "far"), StartLlamaAsync("chats", "twin")]);
        foreach (var model in ServerModels.All)
            await Ollama.CreateAsync($"ollama-{model}", ServerModels.ModelfileOf(model, Folder.Path));

        var experts = ServerModels.All.Except(["chats"]).Select(name => new { name, path = $"server:{this[$"llama-{name}"].Url}?key_file=key" })
            .Prepend(new { name = "reader", path = ServerModels.FileOf("chats") });
        var models = $"{Folder.Write("catalogue.json", JsonSerializer.Serialize(new { experts }))};{AddressOf(this["llama-chats"])};server:{Ollama.Client.BaseAddress}";
        Host = new VerboseMesh(isServed, [$"--Mesh:Models={models}", .. settings]);
        _started.Push(() => new(Host.DisposeAsync()));
        var starting = Host.InitializeAsync();
        // The process keeps only its newest lines.
        Host.Serve?.Parent.Wrote += _lines.Enqueue;
        await starting;

        Door = new($"http://127.0.0.1:{MeshFixture.FreePort()}");
        await JoinAsync("sam", $"{AddressOf(this["far"])};{AddressOf(this["twin"])};server:{Door}", Door.Port, "--own");
    }

    private sealed class VerboseMesh(bool isServed, string[] settings) : JoinableMesh(
        isServed ? "embedded" : "daprd", TwoPorts(), more: ["--Mesh:Verbose=true", "--Mesh:Inference:Threads=1", "--Mesh:Gpu=off", .. settings])
    {
        protected override bool IsServed => isServed;

        /// <summary>The reader and the llama-servers. Ollama loads its models when they are asked.</summary>
        protected override int ReadyExperts => 1 + ServerModels.All.Count;
    }
}

public sealed class ServedWithServers() : MeshWithServers(isServed: true);

/// <summary>A stream port speaks TLS unless it is bound to loopback alone.</summary>
public sealed class DaprdWithServers() : MeshWithServers(isServed: false, "--Mesh:StreamAddress=0.0.0.0", "--Mesh:StreamHost=127.0.0.1");
