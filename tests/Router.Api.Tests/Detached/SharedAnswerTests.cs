using System.Net;
using Mesh.Features.Detached;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.State;
using static Router.Api.Tests.Detached.AnswerCalls;

namespace Router.Api.Tests.Detached;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedAnswerTests(PostgresServer server)
{
    [SkippableFact]
    public async Task Another_router_streams_cancels_and_deletes_a_response()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        var (writer, other) = (await routers.StartAsync("a"), await routers.StartAsync("b"));
        var loop = routers.LoopOf(writer);
        var goOn = loop.Hold();
        var path = await writer.Client.CreateAsync();
        var reading = other.Client.OpenAsync($"{path}?stream=true");
        await reading;
        goOn.SetResult();
        Assert.Equal(loop.Answer, TextOf(await reading.EventsAsync()));

        loop.Hold();
        path = await writer.Client.CreateAsync();
        await other.Client.OpenAsync($"{path}?stream=true").EventsAsync("output_text.delta");
        Assert.Equal(("cancelled", null), OutcomeOf(await other.Client.PostAsync($"{path}/cancel", null).JsonAsync()));
        await loop.AbandonedAsync();
        Assert.Equal(("cancelled", null), OutcomeOf(await writer.Client.EndOfAsync(path)));
        await other.Client.DeleteAsync(path).JsonAsync();
        Assert.Equal(1, await routers.Database.CountAsync("answers"));
    }

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Another_router_ends_and_deletes_the_answer_of_a_deleted_chat(bool store)
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        var (writer, other) = (await routers.StartAsync("a"), await routers.StartAsync("b"));
        routers.LoopOf(writer).Hold();
        var chat = writer.Client.OpenAsync(MemoryCalls.Chat, Chat(store: store));
        var (path, completion) = (PathOf(await chat), CompletionOf(await chat.EventsAsync("content")));
        await writer.Services.GetRequiredService<OwnAnswers>().FlushAsync(default);
        Assert.Equal(store, await routers.Database.CountAsync("answer_batches") > 0);
        if (!store)
            Assert.Equal("answer_elsewhere", await other.Client.GetAsync(path).CodeAsync(503));

        await other.Client.CallAsync("/mesh/chats/forget", new { answers = new[] { completion } });
        await routers.LoopOf(writer).AbandonedAsync();
        await Eventually.AnswersAsync(async () => (await writer.Client.GetAsync(path)).StatusCode == HttpStatusCode.NotFound, "its router has let it go");
        Assert.Equal(0, await routers.Database.CountAsync("answers"));
    }

    [SkippableFact]
    public async Task A_chat_is_answered_while_the_database_is_down_and_is_stored_when_it_is_back()
    {
        await using var routers = new SharedRouters(await server.CreateAsync());
        var (writer, other) = (await routers.StartAsync("a"), await routers.StartAsync("b"));
        await routers.Database.CloseAsync();
        var chat = writer.Client.OpenAsync(MemoryCalls.Chat, Chat());
        var (path, events) = (PathOf(await chat), await chat.EventsAsync());
        Assert.Equal(routers.LoopOf(writer).Answer, ChatTextOf(events));
        await other.Client.GetAsync(path).CodeAsync(503);
        await routers.Database.OpenAsync();
        await Eventually.AnswersAsync(async () => (await other.Client.GetAsync(path)).IsSuccessStatusCode, "the answer is stored");
        Assert.Equal(events, await other.Client.OpenAsync(path).EventsAsync());
    }
}
