using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Tools;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Features.Tools;

/// <summary>
/// A router with the MCP servers <c>files</c> and <c>dead</c>, and a search. The owner allows <c>read</c>; <c>write</c> needs approval.
/// Its model makes a call for each <c>CALL name text;</c> in the last question, and then repeats the first line of the last result.
/// </summary>
public sealed partial class ToolMesh : IAsyncLifetime, IDisposable, ITokenLoop
{
    public const string Chat = "/v1/chat/completions", Responses = "/v1/responses", Messages = "/v1/messages";
    public const string Files = "{'type':'mcp','server_label':'files'}";
    public const int ContextLength = 4096;
    private const string Opening = "<tool_call>", Result = "<tool_response>\n";
    private readonly TemporaryFolder _data = new();

    public StandInMcp Server { get; private set; } = null!;
    public StandInSearxng Search { get; private set; } = null!;
    public string Data => _data.Path;
    public string Admin { get; private set; } = "";
    public string User { get; private set; } = "";
    public ConcurrentQueue<string> Prompts { get; } = [];

    /// <summary>Answers a prompt in place of the usual model, unless it gives null.</summary>
    public Func<string, string?>? Say { get; set; }

    internal RouterHost Router { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        (Server, Search) = (await StandInMcp.StartAsync(), await StandInSearxng.StartAsync());
        Server.Add("read", call => $"{call.Arguments["text"]} has herons").Add("write", call => $"wrote {call.Arguments["text"]}")
            .Add("flood", _ => string.Concat(Enumerable.Repeat("water 🌊 ", 3000))).AddAsync("hang", call => call.HangAsync())
            .AddAsync("fail", _ => Task.FromResult<object>(new { content = new[] { new { type = "text", text = "No such file." } }, isError = true }));
        var keys = new ApiKeyFile(Path.Combine(_data.Path, "api-keys"));
        (Admin, User) = (keys.Add("admin", ApiKeyRole.Admin), keys.Add("user", ApiKeyRole.User));
        await StartAsync();
    }

    public async Task RestartAsync()
    {
        await Router.DisposeAsync();
        await StartAsync();
    }

    /// <summary>Forgets what earlier tests did.</summary>
    public ToolMesh Reset()
    {
        Prompts.Clear();
        Server.Calls.Clear();
        Search.Queries.Clear();
        (Say, Search.AllowsJson, Search.Answer) = (null, true, null);
        return this;
    }

    public static string CallOf(string name, string text) =>
        $"{Opening}\n{{\"name\": \"{name}\", \"arguments\": {{\"{(name is "web_search" or "file_search" ? "query" : "text")}\": \"{text}\"}}}}\n</tool_call>";

    /// <param name="fields">JSON without its braces. Single quotes stand for double ones.</param>
    public async Task<Answer> PostAsync(string path, string fields, string? key = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path);
        request.Content = new StringContent($"{{{fields.Replace('\'', '"')}}}", Encoding.UTF8, "application/json");
        foreach (var (name, value) in headers.Append(("x-api-key", key ?? Admin)))
            request.Headers.Add(name, value);
        using var response = await Router.Client.SendAsync(request);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.ToDictionary(one => one.Key, one => one.Value.First()));
    }

    public async Task<JsonNode> GetAsync(string path, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "x-api-key", key ?? Admin } } };
        using var response = await Router.Client.SendAsync(request);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    public IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default)
    {
        var prompt = ScriptedWorkers.Tokenizer.Decode(request.Prompt.Span);
        Prompts.Enqueue(prompt);
        var answer = Say?.Invoke(prompt) ?? Usual(prompt);
        // A forced call has its opening in the prompt.
        var isForced = prompt.TrimEnd().EndsWith(Opening, StringComparison.Ordinal);
        return new ScriptedLoop { Answer = isForced ? answer[Opening.Length..] : answer }.RunAsync(request, cancellationToken);
    }

    public async Task DisposeAsync()
    {
        await Router.DisposeAsync();
        await Server.DisposeAsync();
        await Search.DisposeAsync();
    }

    public void Dispose() => _data.Dispose();

    private static string Usual(string prompt)
    {
        var result = prompt.LastIndexOf(Result, StringComparison.Ordinal);
        var calls = Orders().Matches(prompt, Math.Max(0, result)).Select(order => CallOf(order.Groups[1].Value, order.Groups[2].Value)).ToList();
        return calls.Count > 0 ? string.Join('\n', calls) : result < 0 ? "No tool." : $"It says: {string.Concat(prompt[(result + Result.Length)..].Split('\n')[0].Take(60))}";
    }

    private async Task StartAsync()
    {
        var experts = new ScriptedWorkers { ContextLength = ContextLength };
        experts.Put("alpha", ExpertState.Ready);
        const string Servers = "--Mesh:Tools:Servers";
        Router = await RouterHost.StartToysAsync(experts, builder => builder.Services.AddSingleton<TokenLoopFactory>((_, _) => this),
        [
            $"--Mesh:Data={_data.Path}", $"--Mesh:ApiKeysFile={Path.Combine(_data.Path, "api-keys")}", $"--Mesh:Tools:Search={Search.Url}",
            $"{Servers}:files:Url={Server.Url}", $"{Servers}:dead:Url={Search.Url}/no-mcp",
            .. ((string[])["read", "flood", "hang", "fail"]).Select((tool, i) => $"{Servers}:files:Allow:{i}={tool}"),
        ]);
    }

    [GeneratedRegex(@"CALL (\S+) ([^;]*);")]
    private static partial Regex Orders();
}

public sealed record Answer(int Status, string Text, Dictionary<string, string> Headers)
{
    /// <summary>The body, or each event of a stream.</summary>
    public JsonNode[] Events => ServerTest.EventsOf(Text);

    /// <summary>What all events have at a path such as <c>output.0.type</c>, put together.</summary>
    public string this[string path] => ServerTest.At(Events, path);

    /// <summary>One field of each element of a list, with spaces between.</summary>
    public string Each(string list, string field) => string.Join(' ', JsonNode.Parse(this[list])!.AsArray().Select(one => $"{one![field]}"));

    /// <summary>The elements of a list, to be sent back.</summary>
    public string Inside(string list) => JsonSerializer.Serialize(JsonNode.Parse(this[list]))[1..^1];
}

[CollectionDefinition(nameof(ToolMesh))]
public sealed class ToolMeshes : ICollectionFixture<ToolMesh>;
