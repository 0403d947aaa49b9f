using Mesh.Contracts.Experts;
using Microsoft.AspNetCore.Builder;

namespace Router.Api.Tests.Serving;

public sealed class LoadingWaitTests
{
    private const string Chat = "/v1/chat/completions";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly ScriptedWorkers _experts = new();
    private readonly TaskCompletionSource _awaited = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LoadingWaitTests() => _experts.Put("unix", ExpertState.Loading);

    [Theory]
    [InlineData(Chat, """{"model": "mesh", "messages": [{"role": "user", "content": "Hi"}]}""")]
    [InlineData(Chat, """{"model": "unix", "stream": true, "messages": [{"role": "user", "content": "Hi"}]}""")]
    [InlineData("/v1/messages", """{"model": "mesh", "max_tokens": 5, "messages": [{"role": "user", "content": "Hi"}]}""")]
    [InlineData("/v1/embeddings", """{"model": "mesh", "input": "Hi"}""")]
    public async Task A_request_is_answered_once_its_model_is_loaded(string path, string body)
    {
        await using var router = await StartWatchedAsync();
        var asked = router.PostAsync(path, body);
        await _awaited.Task.WaitAsync(Limit);
        Assert.False(asked.IsCompleted);
        _experts.Put("unix", ExpertState.Ready);
        using var answer = await asked.WaitAsync(Limit);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task It_hears_why_the_loading_failed()
    {
        await using var router = await StartWatchedAsync();
        var asked = router.PostAsync(Chat, Ask("unix"));
        await _awaited.Task.WaitAsync(Limit);
        _experts.Put("unix", ExpertState.Refused, "The file is cut short.");
        Assert.Contains("cut short", (await RouterHost.ErrorAsync(await asked.WaitAsync(Limit), 503)).GetProperty("message").GetString());
    }

    [Fact]
    public async Task The_wait_has_a_limit()
    {
        await using var router = await RouterHost.StartAsync(_experts, null, "--Mesh:Router:LoadTimeout=00:00:00.050");
        await RouterHost.ErrorAsync(await router.PostAsync(Chat, Ask("unix")).WaitAsync(Limit), 503);
    }

    [Fact]
    public async Task A_request_for_another_expert_does_not_wait()
    {
        _experts.Put("code", ExpertState.Ready);
        await using var router = await RouterHost.StartAsync(_experts);
        using var answer = await router.PostAsync(Chat, Ask("code")).WaitAsync(Limit);
        Assert.True(answer.IsSuccessStatusCode);
    }

    /// <summary>The body is read ahead, so an endpoint gives up its thread only when it waits for the model.</summary>
    private Task<RouterHost> StartWatchedAsync() => RouterHost.StartAsync(_experts, null, app => app.Use(async (context, next) =>
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        (body.Position, context.Request.Body) = (0, body);
        var answering = next(context);
        _awaited.TrySetResult();
        await answering;
    }));

    private static string Ask(string model) => $$"""{"model": "{{model}}", "messages": [{"role": "user", "content": "Hi"}]}""";
}
