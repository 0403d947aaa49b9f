using System.Text.Json;
using Mesh.Gateway;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using static Router.Api.Tests.Doors.DoorAccessTests;

namespace Router.Api.Tests.Doors;

public sealed class DoorAnswerTests : IAsyncLifetime
{
    private const string ChatPath = "/v1/chat/completions";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly TaskCompletionSource _released = new();
    private RouterHost _router = null!;
    private DoorLine _line = null!;
    private int _held;

    [Fact]
    public async Task Every_API_answers_and_its_usage_is_counted()
    {
        var usage = (await _router.AskAsync(ChatPath, Chat())).GetProperty("usage");
        foreach (var path in (string[])[ChatPath, "/chat/completions", "/v1/messages", "/api/chat"])
            Assert.Contains("Hello there", await TextAsync(path, Chat()));
        var expected = (4, 4 * usage.GetProperty("prompt_tokens").GetInt32(), 4 * usage.GetProperty("completion_tokens").GetInt32());
        await Signals.UntilAsync(async () => await TookAsync() == expected, "the four answers are counted");
        foreach (var path in (string[])["/v1/completions", "/completion", "/api/generate"])
            Assert.Contains("Hello", await TextAsync(path, new { model = "mesh", prompt = "Hi", stream = false }));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_number_of_dropped_messages_passes_the_door(bool stream)
    {
        var messages = JsonElement.Parse(Protocols.PromptLossTests.Talk(61));
        using var response = await _line.Client.PostAsJsonAsync("/api/chat", new { model = "mesh", messages, stream });
        Assert.Contains($"\"dropped_messages\":{response.Headers.GetValues("x-mesh-dropped-messages").Single()}", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_stream_is_not_buffered_and_a_client_that_leaves_ends_it()
    {
        (await BeginAsync()).Dispose();
        await _router.Loop.Abandoned.Task.WaitAsync(Limit);
        await Signals.UntilAsync(async () => await TookAsync() is (1, > 0, > 0), "the unfinished answer is counted");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_revocation_ends_running_and_new_requests_wherever_it_arrives_first(bool atRouter)
    {
        using var stream = await BeginAsync();
        var whole = _line.Client.PostAsJsonAsync(ChatPath, Chat());
        await Signals.UntilAsync(() => _router.Loop.Requests.Count == 2);
        (atRouter ? _router.Node : _line.Node).Configuration = _line.Node.Configuration! with { Machines = null };
        Assert.Equal("machine_revoked", await CodeAsync(whole));
        await Assert.ThrowsAnyAsync<IOException>(() => stream.ReadToEndAsync().WaitAsync(Limit));
        await _router.Loop.Abandoned.Task.WaitAsync(Limit);
        _line.Node.Configuration = _line.Node.Configuration! with { Machines = null };
        Assert.Equal("machine_revoked", await CodeAsync(_line.Client.GetAsync("/v1/models")));
    }

    [Fact]
    public async Task A_halt_is_answered_as_the_router_answers_it()
    {
        using var stream = await BeginAsync();
        await _line.Node.HaltAsync("halt", default);
        await _router.Node.HaltAsync("halt", default);
        Assert.Contains("mesh_halted", await stream.ReadToEndAsync().WaitAsync(Limit));
        Assert.Equal("mesh_halted", await CodeAsync(_line.Client.PostAsJsonAsync(ChatPath, Chat()), 503));
    }

    [Fact]
    public async Task A_request_goes_with_its_body_to_the_next_server_if_one_is_down()
    {
        var nodes = _line.Node.Configuration!.Nodes;
        _line.Node.Configuration = _line.Node.Configuration with { Nodes = [nodes[1] with { Name = "down", Url = $"http://127.0.0.1:{Ports.Free(1)[0]}" }, .. nodes] };
        Assert.Contains("Hello there", await TextAsync(ChatPath, Chat()));
    }

    [Fact]
    public async Task A_mesh_that_is_away_is_reported_in_the_form_of_each_API()
    {
        await _line.Gateway.StopAsync();
        Assert.Equal("mesh_unreachable", await CodeAsync(_line.Client.PostAsJsonAsync(ChatPath, Chat()), 503));
        Assert.Contains("cannot be reached", JsonElement.Parse(await TextAsync("/api/chat", Chat())).GetProperty("error").GetString());
        Assert.StartsWith("""{"type":"error","error":{"type":"api_error",""", await TextAsync("/v1/messages", Chat()));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Only_the_router_limits_a_body()
    {
        var body = new byte[40 << 20];
        using var taken = await _line.Client.PostAsync(ChatPath + "/length", new ByteArrayContent(body));
        Assert.Equal($"{body.Length}", await taken.Content.ReadAsStringAsync());
        Assert.Equal("body_too_large", await CodeAsync(_line.Client.PostAsync("/v1/completions", new ByteArrayContent(body, 0, 5 << 20)), 413));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_machine_has_only_so_many_requests_at_a_time()
    {
        var running = new List<Task>();
        while (running.Count < DoorRelay.MaxPerMachine)
        {
            running.Add(_line.Client.GetStringAsync("/v1/hold"));
            await Signals.UntilAsync(() => Volatile.Read(ref _held) == running.Count);
        }
        Assert.Equal("rate_limit_exceeded", await CodeAsync(_line.Client.GetAsync("/v1/models"), 429));
        _released.SetResult();
        await Task.WhenAll(running);
        Assert.Contains("alpha", await _line.Client.GetStringAsync("/v1/models"));
    }

    [Fact]
    public async Task A_door_whose_port_is_taken_takes_another_and_says_so()
    {
        var port = _line.Client.BaseAddress!.Port;
        await using var second = await DoorLine.StartAsync(_router, settings: $"--Mesh:Port={port}");
        Assert.StartsWith($"Port {port} is taken.", second.Said.First());
        Assert.Contains("alpha", await second.Client.GetStringAsync("/v1/models"));
    }

    public async Task InitializeAsync() => _line = await DoorLine.StartAsync(_router = await RouterHost.StartAsync(null, null, app =>
    {
        app.MapGet("/v1/hold", () =>
        {
            Interlocked.Increment(ref _held);
            Signals.Raise();
            return _released.Task;
        });
        app.MapPost(ChatPath + "/length", async (HttpRequest request) => (await new StreamContent(request.Body).ReadAsByteArrayAsync()).Length);
    }));

    public async Task DisposeAsync()
    {
        await _line.DisposeAsync();
        await _router.DisposeAsync();
    }

    private static object Chat(bool stream = false) => new { model = "mesh", max_tokens = 50, stream, messages = new[] { new { role = "user", content = "Hi" } } };

    private async Task<string> TextAsync(string path, object body) => await (await _line.Client.PostAsJsonAsync(path, body)).Content.ReadAsStringAsync();

    /// <summary>Reads the first tokens of an answer that never ends.</summary>
    private async Task<StreamReader> BeginAsync()
    {
        _router.Loop.Before = (token, stop) => token < 3 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, stop);
        var response = await _line.Client.SendAsync(new(HttpMethod.Post, ChatPath) { Content = JsonContent.Create(Chat(stream: true)) }, HttpCompletionOption.ResponseHeadersRead);
        var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        for (var line = 0; line < 3; line++)
            Assert.NotNull(await reader.ReadLineAsync().WaitAsync(Limit));
        return reader;
    }

    private async Task<(int, int, int)> TookAsync()
    {
        var took = (await _router.Client.GetFromJsonAsync<JsonElement>("/mesh/machines?search=sam")).GetProperty("machines")[0].GetProperty("took");
        return (took.GetProperty("requests").GetInt32(), took.GetProperty("prompt_tokens").GetInt32(), took.GetProperty("tokens").GetInt32());
    }
}
