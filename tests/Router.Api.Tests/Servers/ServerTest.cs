using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Testing.Servers;

namespace Router.Api.Tests.Servers;

/// <summary>A router with scripted experts of its own, and two stand-ins for vLLM that a test may add to it.</summary>
public abstract class ServerTest : IAsyncLifetime
{
    protected const string Chat = StandInServer.Chat, Answer = "The capital is Rome.", Question = """ "messages": [{"role": "user", "content": "Hi"}] """;

    internal RouterHost Router { get; private set; } = null!;

    protected StandInServer First { get; private set; } = null!;

    protected StandInServer Second { get; private set; } = null!;

    protected TemporaryFolder Data { get; } = new();

    public async Task InitializeAsync()
    {
        (First, Second) = ((await StandInServer.StartAsync()).AsVllm(), (await StandInServer.StartAsync()).AsVllm());
        Router = await RouterHost.StartAsync(settings: $"--Mesh:Data={Data.Path}");
    }

    public async Task DisposeAsync()
    {
        await Router.DisposeAsync();
        await First.DisposeAsync();
        await Second.DisposeAsync();
        Data.Dispose();
    }

    protected static StandInCall[] ChatsOf(StandInServer server) => [.. server.Calls.Where(call => call.Path == Chat)];

    /// <summary>The JSON of each event or line.</summary>
    protected internal static JsonNode[] EventsOf(string body) =>
        [.. body.Split('\n').Select(line => line.StartsWith("data: ", StringComparison.Ordinal) ? line[6..] : line).Where(line => line.StartsWith('{'))
            .Select(line => JsonNode.Parse(line)!)];

    /// <summary>What all events have at a path such as <c>choices.0.text</c>, put together.</summary>
    protected internal static string At(IEnumerable<JsonNode> events, string path) => string.Concat(events.Select(one => path.Split('.').Aggregate(
        (JsonNode?)one, (node, step) => int.TryParse(step, out var index) ? (node as JsonArray)?.ElementAtOrDefault(index) : (node as JsonObject)?[step])));

    protected async Task AddAsync(string id, string address)
    {
        await Router.AskAsync("/mesh/experts", new { id, model_path = $"server:{address}" });
        await SettleAsync();
    }

    protected async Task AddBothAsync()
    {
        await AddAsync("first", $"{First.Url}");
        await AddAsync("second", $"{Second.Url}");
    }

    protected async Task RestartAsync(string models)
    {
        await Router.DisposeAsync();
        Router = await RouterHost.StartAsync(new ScriptedWorkers(), null, $"--Mesh:Data={Data.Path}", $"--Mesh:Models={models}");
        await SettleAsync();
    }

    protected Task<HttpResponseMessage> PostAsync(string path, string fields, string model = "model") => Router.PostAsync(path, $$"""{"model": "{{model}}", {{fields}} }""");

    protected async Task<JsonNode[]> AskAsync(string path, string fields, string model = "model")
    {
        using var response = await PostAsync(path, fields, model);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return EventsOf(body);
    }

    protected async Task<string> TextAsync(string model = "model") => At(await AskAsync(Chat, Question, model), "choices.0.message.content");

    protected async Task<string[]> NamesAsync() =>
        [.. (await Router.Client.GetFromJsonAsync<JsonElement>("/v1/models")).GetProperty("data").EnumerateArray().Select(model => model.GetProperty("id").GetString()!)];

    protected async Task<JsonNode> EntryAsync(string id) => (await Router.Client.GetFromJsonAsync<JsonNode>($"/mesh/experts?only={id}"))!["experts"]![0]!;

    private Task SettleAsync() => Signals.UntilAsync(() =>
        Router.Directory.Now is { IsListing: false } now && now.All.All(row => row.State is not (ReplicaState.Inspecting or ReplicaState.Connecting)));
}
