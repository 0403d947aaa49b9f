using Mesh.Features.Detached;
using Mesh.Features.Requests.Observing;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;
using static Router.Api.Tests.Detached.AnswerCalls;

namespace Router.Api.Tests.Detached;

[Trait("Suite", "Full")]
public sealed class DeletedAnswerTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly ScriptedLoop _loop = new();

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("delete", false), InlineData("delete", true), InlineData("off", false), InlineData("off", true), InlineData("forget", false)]
    public async Task A_chats_deletion_takes_its_answer_and_the_texts_for_ratings_and_corrections(string how, bool isRunning)
    {
        await using var router = await StartAsync(new());
        var client = router.Client;
        var epoch = (string?)(await client.PutAsJsonAsync("/mesh/chats", new { sync = true }).JsonAsync())["epoch"];
        var (other, otherId) = await AskAsync(client, store: true);
        if (isRunning)
            _loop.Hold();
        var (path, id) = await AskAsync(client, store: how != "forget", isRunning);
        foreach (var rated in new[] { id, otherId })
            await client.CallAsync("/mesh/feedback", new { completion_id = rated, vote = "up", prompt = "Hi" });
        object[] messages = [new { key = "q", role = "user", content = "Hi" }, new { key = "a", parent = "q", role = "assistant", id }];
        await client.CallAsync("/mesh/chats/exchange", new { epoch, chats = new[] { new { id = "c", messages } } });

        await (how switch
        {
            "delete" => client.CallAsync("/mesh/chats/exchange", new { epoch, chats = new[] { new { id = "c", deleted = true } } }),
            "forget" => client.CallAsync("/mesh/chats/forget", new { answers = new[] { id } }),
            _ => (Task)client.PutAsJsonAsync("/mesh/chats", new { sync = false }).JsonAsync(),
        });
        if (isRunning)
            await _loop.AbandonedAsync();
        Assert.Equal("answer_not_found", await client.GetAsync(path).CodeAsync(404));
        Assert.Equal("unknown_answer", await client.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, correction = "It is so." }).CodeAsync(400));
        var export = await client.GetStringAsync("/mesh/users/local/export");
        Assert.DoesNotContain(path.Split('/')[^1], export);
        Assert.Contains(otherId, Assert.Single(await router.Store.TextsAsync("SELECT line FROM ratings")));
        Assert.Equal([otherId], router.Services.GetRequiredService<UnsureAnswers>().Read().Select(answer => answer.Id));
        Assert.Equal(_loop.Answer, ChatTextOf(await client.OpenAsync(other).EventsAsync()));
    }

    [Fact]
    public async Task With_store_false_the_newest_answers_are_resumed_from_memory_and_none_reaches_the_disk()
    {
        await using var router = await StartAsync(new() { MaxUserAnswers = 1 });
        var (client, own) = (router.Client, router.Services.GetRequiredService<OwnAnswers>());
        var (oldest, _) = await AskAsync(client, store: false);
        await own.FlushAsync(default);
        var goOn = _loop.Hold();
        var (path, id) = await AskAsync(client, store: false, leaves: true);
        await own.FlushAsync(default);
        goOn.SetResult();
        await client.OpenAsync(path).EventsAsync();
        await own.FlushAsync(default);

        Assert.Equal(_loop.Answer, ChatTextOf(await client.OpenAsync(path).EventsAsync()));
        Assert.Contains(id, (await client.GetAsync("/mesh/users/local/export").JsonAsync())["answers"]!.ToJsonString());
        await client.GetAsync(oldest).CodeAsync(404);
        Assert.Equal(0, await router.Store.CountAsync("answers"));
        (await client.DeleteAsync(path)).EnsureSuccessStatusCode();
        await client.GetAsync(path).CodeAsync(404);
    }

    /// <param name="leaves">After the first event.</param>
    private static async Task<(string Path, string Completion)> AskAsync(HttpClient client, bool store, bool leaves = false)
    {
        var chat = client.OpenAsync(MemoryCalls.Chat, Chat("mesh", store));
        return (PathOf(await chat), CompletionOf(await chat.EventsAsync(leaves ? "content" : null)));
    }

    private Task<RouterHost> StartAsync(AnswerLimits limits) =>
        RouterHost.StartAsync(_loop, builder => builder.Services.AddSingleton(limits), $"--Mesh:Data={_data.Path}", "--Mesh:Router:ShutdownGrace=00:00:00");
}
