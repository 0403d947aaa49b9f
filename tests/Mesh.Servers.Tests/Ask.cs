using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Relaying;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests;

/// <summary>Requests, and ways to read their answers.</summary>
internal static class Ask
{
    public const string Via = "this-mesh";
    public const string Weather = """{"type":"function","function":{"name":"get_weather","parameters":{"type":"object","properties":{"city":{"type":"string"}}}}}""";
    public const string City = """{"type":"object","properties":{"city":{"enum":["Rome"]}},"required":["city"]}""";

    public static ServerClient Client(Uri url, string? key = null, TimeProvider? time = null) => new(url, () => key, () => Via, time ?? TimeProvider.System);

    public static ServerRequest Greedy(string model = StandInServer.Model, string question = "Name the capital of Italy.", int? maxTokens = 24) =>
        new(model, maxTokens) { Messages = [new("user", [question])], Options = Json("""{"temperature":0,"repeat_penalty":1}""") };

    public static JsonObject Json(string json) => JsonNode.Parse(json)!.AsObject();

    public static ServerRequest After(this ServerRequest request, string text) => request with { Continues = true, Messages = [.. request.Messages, new("assistant", [text])] };

    public static async Task<List<ServerEvent>> AllAsync(this IServer server, ServerRequest request)
    {
        var events = await server.AnswerAsync(request, default).ToListAsync();
        Assert.Equal(events.Count - 1, events.FindIndex(piece => piece.Kind == ServerEventKind.End));
        Assert.All(events[..^1], piece => Assert.NotEmpty(piece.Text));
        return events;
    }

    public static async Task<string> TextAsync(this IServer server, ServerRequest request) => (await server.AllAsync(request)).Text();

    public static string Text(this IEnumerable<ServerEvent> events, ServerEventKind kind = ServerEventKind.Text) =>
        string.Concat(events.Where(piece => piece.Kind == kind).Select(piece => piece.Text));

    public static async Task RefusesAsync(this IServer server, string field, ServerRequest request)
    {
        var refusal = await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(request));
        Assert.Equal((field, ApiErrors.UnsupportedValue), (refusal.Parameter, refusal.Code));
    }

    public static RelayedServer Relayed(IServer server) => new(async (content, cancellationToken) =>
    {
        var pipe = new Pipe();
        _ = ServerRelay.ServeAsync(server, await content.ReadAsStreamAsync(cancellationToken), pipe.Writer.AsStream(), cancellationToken)
            .ContinueWith(served => pipe.Writer.Complete(served.Exception), TaskScheduler.Default);
        return new() { Content = new StreamContent(pipe.Reader.AsStream()) };
    }, TimeProvider.System);
}
