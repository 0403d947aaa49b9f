using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Router.Api.Tests.Serving;

public sealed class QueueTests
{
    private const string Path = "/v1/chat/completions";
    private static readonly object Hello = new { model = "mesh", messages = new[] { new { role = "user", content = "Hi" } } };

    [Fact]
    public async Task Beyond_the_queue_a_request_is_told_when_to_come_back()
    {
        var release = new TaskCompletionSource();
        var loop = new ScriptedLoop { Before = (_, ct) => release.Task.WaitAsync(ct) };
        await using var router = await RouterHost.StartAsync(loop: loop, settings: ["--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1", "--Mesh:Router:MaxQueued=1"]);
        var queue = router.Pool.Queue;
        var first = router.Client.PostAsJsonAsync(Path, Hello);
        await queue.UntilAsync(() => queue.Running == 1);
        var second = router.Client.PostAsJsonAsync(Path, Hello);
        await queue.UntilAsync(() => queue.Waiting == 1);

        using var third = await router.Client.PostAsJsonAsync(Path, Hello);
        Assert.InRange(third.Headers.RetryAfter!.Delta!.Value.TotalSeconds, 1, 60);
        var error = await RouterHost.ErrorAsync(third, 429);
        Assert.Equal("rate_limit_exceeded", error.GetProperty("code").GetString());
        Assert.Contains("1 run (Mesh__Router__MaxConcurrent) and 1 wait (Mesh__Router__MaxQueued)", error.GetProperty("message").GetString());

        release.SetResult();
        Assert.True((await first).IsSuccessStatusCode);
        Assert.True((await second).IsSuccessStatusCode);
        Assert.True((await router.Client.PostAsJsonAsync(Path, Hello)).IsSuccessStatusCode);
    }

    [Theory, Trait("Suite", "Full"), InlineData("/api/embed"), InlineData(Path)]
    public async Task A_burst_of_512_requests_waits_with_the_default_settings(string path)
    {
        const int Count = 512;
        var release = new TaskCompletionSource();
        await using var router = await RouterHost.StartAsync(loop: new() { Before = (_, ct) => release.Task.WaitAsync(ct) });
        router.Experts.OnEmbed = () => release.Task;
        var body = new { model = "alpha", input = "Hi", max_tokens = 1, messages = new[] { new { role = "user", content = "Hi" } } };
        var asked = Enumerable.Range(0, Count).Select(_ => router.AskAsync(path, body)).ToArray();
        await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Running + router.Pool.Queue.Waiting == Count || asked.Any(one => one.IsCompleted));
        release.SetResult();
        await Task.WhenAll(asked);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_router_that_stops_lets_answers_end_within_its_grace_and_then_says_so(bool stream)
    {
        var firstIsOut = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var loop = new ScriptedLoop
        {
            Before = (i, ct) =>
            {
                if (i == 0)
                    return Task.CompletedTask;
                firstIsOut.SetResult();
                return Task.Delay(Timeout.Infinite, ct);
            },
        };
        await using var router = await RouterHost.StartAsync(loop: loop, settings: "--Mesh:Router:ShutdownGrace=00:00:00.2");
        var asked = router.Client.PostAsJsonAsync(Path, new { model = "mesh", stream, messages = new[] { new { role = "user", content = "Hi" } } });
        await firstIsOut.Task.WaitAsync(TimeSpan.FromMinutes(1));   // a stream that is stopped before its first token gets a 503
        router.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        var refused = await RouterHost.ErrorAsync(await router.Client.PostAsJsonAsync(Path, Hello), 503);
        Assert.Equal("shutting_down", refused.GetProperty("code").GetString());
        using var response = await asked;
        var body = await response.Content.ReadAsStringAsync();
        Assert.Equal(stream, response.IsSuccessStatusCode);
        Assert.Contains("\"code\":\"shutting_down\"", body[(stream ? body.LastIndexOf("data: ", StringComparison.Ordinal) : 0)..]);
    }

    [Fact]
    public async Task A_client_that_waits_too_long_is_told_to_come_back()
    {
        var release = new TaskCompletionSource();
        var loop = new ScriptedLoop { Before = (_, ct) => release.Task.WaitAsync(ct) };
        await using var router = await RouterHost.StartAsync(loop: loop,
            settings: ["--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1", "--Mesh:Router:QueueTimeout=00:00:00.05"]);
        var first = router.Client.PostAsJsonAsync(Path, Hello);
        await Signals.UntilAsync(() => router.Loop.Requests.Count == 1);
        await RouterHost.ErrorAsync(await router.Client.PostAsJsonAsync(Path, Hello), 429);
        release.SetResult();
        Assert.True((await first).IsSuccessStatusCode);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_client_that_leaves_frees_the_experts_and_its_place(bool stream)
    {
        var loop = new ScriptedLoop { Before = (i, ct) => i < 2 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, ct) };
        await using var router = await RouterHost.StartAsync(loop: loop, settings: ["--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1"]);
        using var leave = new CancellationTokenSource();
        var asked = router.Client.PostAsJsonAsync(Path, new { model = "mesh", messages = new[] { new { role = "user", content = "Hi" } }, stream }, leave.Token);
        await Signals.UntilAsync(() => router.Loop.Requests.Count == 1);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked);
        await loop.Abandoned.Task.WaitAsync(TimeSpan.FromMinutes(1));
        loop.Before = null;
        Assert.True((await router.Client.PostAsJsonAsync(Path, Hello)).IsSuccessStatusCode);
    }
}
