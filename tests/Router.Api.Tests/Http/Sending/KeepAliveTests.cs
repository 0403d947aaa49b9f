using Mesh.Contracts.Experts;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Sending;

namespace Router.Api.Tests.Http.Sending;

public sealed class KeepAliveTests
{
    [Theory]
    [InlineData("/v1/chat/completions", "messages", ": keep-alive", ": keep-alive", "[DONE]")]
    [InlineData("/completion", "prompt", ": keep-alive", ": keep-alive", "stop_type")]
    [InlineData("/v1/messages", "messages", "event: message_start", "event: ping", "message_stop")]
    [InlineData("/v1/responses", "input", "event: response.created", "event: response.in_progress", "response.completed")]
    public async Task A_stream_gives_signs_of_life_while_the_prompt_is_read(string path, string field, string first, string sign, string end)
    {
        var (reading, read) = (new TaskCompletionSource(), new TaskCompletionSource());
        var loop = new ScriptedLoop
        {
            Before = (_, token) =>
            {
                reading.TrySetResult();
                return read.Task.WaitAsync(token);
            },
        };
        await using var router = await RouterHost.StartAsync(loop);
        var body = new Dictionary<string, object>
        {
            ["stream"] = true,
            [field == "input" ? "max_output_tokens" : "max_tokens"] = 99,
            [field] = field == "messages" ? new[] { new { role = "user", content = "Hi" } } : "Hi",
        };
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        var sending = router.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        await reading.Task.WaitAsync(limit.Token);
        router.Clock.Advance(KeepAlive.Interval);
        using var response = await sending;
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(limit.Token));
        Assert.Equal(first, await lines.ReadLineAsync(limit.Token));
        router.Clock.Advance(KeepAlive.Interval);
        // Where the stream begins with events, the first of these signs is part of its beginning.
        for (var signs = first == sign ? 1 : 0; signs < (first == sign ? 2 : 3);)
            signs += (await lines.ReadLineAsync(limit.Token) ?? throw new EndOfStreamException()) == sign ? 1 : 0;
        read.SetResult();
        var rest = await lines.ReadToEndAsync(limit.Token);
        Assert.Contains(end, rest);
        Assert.DoesNotContain(first, rest);
    }

    [Theory]
    [InlineData("/v1/chat/completions", ": keep-alive", "[DONE]", """data: {"error":{"message":""")]
    [InlineData("/v1/messages", ": keep-alive", "message_stop", "event: error\n")]
    [InlineData("/v1/responses", ": keep-alive", "response.completed", "event: error\n")]
    [InlineData("/api/chat", "\"content\":\"\"},\"done\":false}", "\"done\":true", "{\"error\":\"")]
    public async Task A_stream_gives_signs_of_life_while_its_model_loads_and_then_ends_in_its_own_way(string path, string sign, string end, string error)
    {
        foreach (var state in new[] { ExpertState.Ready, ExpertState.Refused })
        {
            var experts = new ScriptedWorkers("code");
            experts.Put("unix", ExpertState.Loading);
            await using var router = await RouterHost.StartToysAsync(experts, builder =>
                builder.Services.AddSingleton<Mesh.Workers.TokenLoopFactory>((_, _) => new ScriptedLoop()),
                "--Mesh:Router:LoadTimeout=01:00:00");
            var turns = new[] { new { role = "user", content = "Hi" } };
            object body = path == "/v1/responses" ? new { model = "unix", stream = true, input = "Hi" } : new { model = "unix", stream = true, max_tokens = 99, messages = turns };
            using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
            var sending = router.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            await router.Clock.EndPauseAsync(KeepAlive.Interval);
            using var response = await sending;
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
            Assert.EndsWith(sign, await lines.ReadLineAsync());
            experts.Put("unix", state, state == ExpertState.Refused ? "The file is cut short." : null);
            var rest = lines.ReadToEndAsync();
            Assert.Contains(state == ExpertState.Ready ? end : error, await rest);
            Assert.Equal(state == ExpertState.Refused, (await rest).Contains("cut short"));
        }
    }
}
