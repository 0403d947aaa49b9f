using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Protocols.Reading;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Protocols.Reading;

public sealed class LateModelsTests
{
    [Theory]
    [InlineData("/v1/chat/completions", "'model':'late','messages':[{'role':'user','content':'Hi'}]"), InlineData("/api/show", "'Name':'late'")]
    [InlineData("/v1/models/late", null), InlineData("/mesh/experts?only=late", null)]
    public async Task A_model_that_another_router_has_just_stored_is_found(string path, string? fields)
    {
        await using var router = await StartAsync();
        router.Experts.Put("late", ExpertState.Ready);
        var spec = new ExpertSpec { Id = ExpertId.Parse("late"), ModelPath = router.Experts.ModelPath };
        await StoreOf(router).ChangeAsync(stored => stored with { Specs = [.. stored.Specs, spec] }, default);
        var answer = fields is null ? await router.Client.GetStringAsync(path) : (await router.SendAsync(path, fields)).Body;
        Assert.Contains("late", answer);
    }

    [Fact]
    public async Task An_unknown_model_is_not_found_while_the_store_is_down()
    {
        await using var router = await StartAsync();
        StoreOf(router).Away = true;
        Assert.Equal("model_not_found", await router.PostAsync("/v1/embeddings", """{"input":"Hi","model":"none"}""").CodeAsync(404));
        await router.PostAsync("/v1/embeddings", """{"input":"Hi","model":"\ud800"}""").CodeAsync(400);
    }

    [Fact]
    public async Task Unknown_names_share_the_next_read_and_a_known_one_waits_for_none()
    {
        await using var router = await RouterHost.SharedAsync();
        var time = new TestClock();
        using var late = new LateModels(router.Directory, time, isShared: true);
        await AskAsync("none");
        Task[] waiting = [AskAsync("none"), AskAsync("other")];
        Assert.True(AskAsync("alpha").IsCompletedSuccessfully);
        Assert.DoesNotContain(waiting, task => task.IsCompleted);
        await time.EndPauseAsync(LateModels.MinInterval);
        await Task.WhenAll(waiting).WaitAsync(router.Client.Timeout);

        Task AskAsync(string model) => late.OnReadAsync(JsonSerializer.SerializeToElement(new { model }), default);
    }

    [Theory, InlineData("/v1/models/late"), InlineData("/v1/models"), InlineData("/api/tags")]
    public async Task After_a_start_a_request_waits_until_the_pulled_models_are_read(string path)
    {
        var (store, experts) = (new MemoryStore(), new ScriptedWorkers("late"));
        var spec = new ExpertSpec { Id = ExpertId.Parse("late"), ModelPath = experts.ModelPath };
        await store.ChangeAsync(stored => stored with { Specs = [spec] }, default);
        store.Away = true;
        await using var router = await StartOverAsync(store, experts);
        var answer = router.CreateClient().GetAsync(path);
        await Signals.UntilAsync(() => router.Clock.Pauses.Any(pause => pause > TimeSpan.FromSeconds(14) && pause <= LateModels.StartWait));
        Assert.False(answer.IsCompleted);
        store.Away = false;
        Assert.Contains("late", await (await answer).EnsureSuccessStatusCode().Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_store_that_never_answered_holds_up_no_list_and_no_model_is_called_missing()
    {
        await using var router = await StartOverAsync(new() { Away = true }, new());
        router.Clock.Advance(LateModels.StartWait);
        using var client = router.CreateClient();
        (await client.GetAsync("/v1/models")).EnsureSuccessStatusCode();
        Assert.Equal("no_experts", await client.GetAsync("/v1/models/late").CodeAsync(503));
    }

    private static Task<WebApplication> StartOverAsync(MemoryStore store, ScriptedWorkers experts) =>
        TestRouter.StartAsync(["--Mesh:Models="], builder => experts.AddTo(builder.Services.AddSingleton<ISpecStore>(store)));

    private static MemoryStore StoreOf(RouterHost router) => (MemoryStore)router.Services.GetRequiredService<ISpecStore>();

    private static Task<RouterHost> StartAsync() => RouterHost.StartAsync(new ScriptedLoop(),
        builder => builder.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LateModels>(provider, true)));
}
