using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Fleets;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Fleets;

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
        var time = new FakeTimeProvider();
        using var late = new LateModels(router.Directory, time);
        await AskAsync("none");
        Task[] waiting = [AskAsync("none"), AskAsync("other")];
        Assert.True(AskAsync("alpha").IsCompletedSuccessfully);
        Assert.DoesNotContain(waiting, task => task.IsCompleted);
        time.Advance(LateModels.MinInterval);
        await Eventually.HoldsAsync(() => Array.TrueForAll(waiting, task => task.IsCompletedSuccessfully), "one read has served both");

        Task AskAsync(string model) => late.OnReadAsync(JsonSerializer.SerializeToElement(new { model }), default);
    }

    private static MemoryStore StoreOf(RouterHost router) => (MemoryStore)router.Services.GetRequiredService<ISpecStore>();

    private static Task<RouterHost> StartAsync() => RouterHost.StartAsync(new ScriptedLoop(), builder => builder.Services.AddSingleton<LateModels>());
}
