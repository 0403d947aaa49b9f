using System.Net;
using System.Text.Json.Nodes;
using Aspire.Hosting.Testing;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Servers;
using static Mesh.EndToEnd.Tests.Servers.Asking;

namespace Mesh.EndToEnd.Tests.Servers;

/// <summary>The real llama-server and Ollama in a real mesh. After each test, their key must be in no log, file or status.</summary>
public abstract partial class ServersWalk(MeshWithServers mesh) : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private bool _hasBegun;
    private string _seen = "";

    private HttpClient Router => mesh.Host.Router;

    private People People => new(Router, mesh.Host.Data);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (!_hasBegun)
            return;
        foreach (var path in (string[])["/mesh/experts", "/mesh/status", "/mesh/machines", "/v1/models", "/api/tags", "/governance/configuration"])
            await Router.TextAsync(path);
        var logs = await mesh.LogsAsync();
        Assert.Contains(logs, line => line.Contains("The node 'router'", StringComparison.Ordinal));
        Assert.DoesNotContain(logs, line => line.Contains(MeshWithServers.Key, StringComparison.Ordinal));
        // Unlike .NET, grep reads files that a service has locked.
        Assert.Empty((await Testing.Npm.Programs.RunAsync("grep", ["-rlsF", MeshWithServers.Key, mesh.Host.Data, mesh.Machines], mesh.Folder.Path)).Output);
    }

    /// <summary>The name of a server that was given none.</summary>
    private static string IdOf(Uri server) => ServerAddress.Parse($"server:{server}").Id.Value;

    protected async Task BeginAsync()
    {
        await mesh.ReadyAsync();
        await WholeAsync();
        _hasBegun = true;
    }

    private async Task WholeAsync()
    {
        await People.ReadyAsync(Limit);
        await StateAsync("reader", "ready");
        await StateAsync($"sam.{IdOf(mesh["far"].Url)}.far", "ready");
        var names = ServerModels.All.SelectMany(model => new[] { $"llama-{model}", $"ollama-{model}:latest" });
        await UntilAsync(async () => !names.Except(await ModelsAsync()).Any(), "all are listed");
    }

    private async Task<string[]> ModelsAsync()
    {
        string[] models = [.. (await Router.JsonAsync("/v1/models"))["data"].Items().Select(model => $"{model["id"]}")];
        _seen = string.Join(' ', models);
        return models;
    }

    private Task ListedAsync(string model, bool isListed = true) =>
        UntilAsync(async () => (await ModelsAsync()).Contains(model) == isListed, $"{model} is {(isListed ? "listed" : "gone")}");

    /// <returns>The reason for that state.</returns>
    private async Task<string?> StateAsync(string id, string state)
    {
        RouterClient.Expert? found = null;
        await UntilAsync(async () =>
        {
            var experts = await Router.ExpertsAsync();
            _seen = string.Join('\n', experts);
            return (found = experts.FirstOrDefault(expert => expert.Id == id))?.State == state;
        }, $"{id} is {state}");
        return found!.Reason;
    }

    private Task<string> AddAsync(string id, string address) => Router.TextAsync("/mesh/experts", new { id, model_path = address });

    private async Task RemoveAsync(string id) => (await Router.DeleteAsync($"/mesh/experts/{id}")).EnsureSuccessStatusCode().Dispose();

    private Task<string> SwitchAsync(string id, string to) => Router.TextAsync($"/mesh/experts/{id}/{to}", new { });

    private async Task AnswersAsync(string model) => Assert.Contains("Rome", $"{(await Router.MessageAsync(Chat(model)))["content"]}");

    private async Task<JsonNode> RefusedAsync(JsonNode chat)
    {
        var (status, text) = await Router.TryAsync(ChatPath, chat);
        Assert.True(status is (>= 400 and < 500) or 503, $"{status}: {text}");
        return JsonNode.Parse(text)!["error"]!;
    }

    private Task UntilAsync(Func<Task<bool>> holds, string what) => Eventually.HoldsAsync(holds, what, Limit, () => _seen, fault => fault is HttpRequestException);

    private async Task<string> RunAsync(params string[] command)
    {
        var (code, said) = await MeshTool.RunAsync(mesh.Host.Data, command);
        Assert.True(code == 0, said);
        return said;
    }
}

[Trait("Suite", "Full")]
public sealed class ServersWalkUnderServe(ServedWithServers mesh) : ServersWalk(mesh), IClassFixture<ServedWithServers>;

[Trait("Suite", "Full")]
public sealed class ServersWalkOnDaprd(DaprdWithServers mesh) : ServersWalk(mesh), IClassFixture<DaprdWithServers>
{
    private readonly DaprdWithServers _mesh = mesh;

    [SkippableFact]
    public async Task The_way_to_a_machines_server_is_encrypted()
    {
        await BeginAsync();
        using var client = new HttpClient { DefaultRequestVersion = HttpVersion.Version20 };
        foreach (var worker in (string[])["worker-1", "worker-2"])
        {
            // This client does not know the mesh's authority. A plain port would fail in another way.
            var fault = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync($"https://127.0.0.1:{_mesh.Host.App.GetEndpoint(worker, "stream").Port}"));
            Assert.Contains("remote certificate is invalid", fault.InnerException?.Message);
        }
    }
}
