using System.Net;
using Mesh.Accounts.Keys;
using Mesh.Features.Responses;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.Features.Learning;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Http.Security;

public sealed class ApiKeysTests : IDisposable
{
    private const string Responses = "/v1/responses", Ratings = "/mesh/feedback";
    private readonly SecretVolume _volume = new();
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();

    private string KeysFile => _volume.PathOf("keys");

    public void Dispose()
    {
        _volume.Dispose();
        _data.Dispose();
    }

    [Theory, InlineData("swapped"), InlineData("emptied"), InlineData("deleted")]
    public void A_key_that_leaves_a_mounted_secret_stops_working(string how)
    {
        Mount("old");
        var keys = Start();
        Assert.NotNull(keys.Find("old"));

        _volume.Update(how switch { "swapped" => [("keys", LineOf("new"))], "emptied" => [("keys", "")], _ => [] });
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((false, how == "swapped"), (keys.Find("old") is not null, keys.Find("new") is not null));

        Mount("next");
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull(keys.Find("next"));
    }

    [Fact]
    public void What_has_only_a_name_belongs_to_the_key_of_the_first_start_also_after_restarts()
    {
        Mount("old");
        Start();
        _volume.Update(("keys", LineOf("old") + LineOf("new")));
        var keys = Start();
        Assert.Equal((true, false), (Owns(keys.Find("old")!), Owns(keys.Find("new")!)));

        bool Owns(ApiKey key) => keys.CallerOf(key).Owns(key.Name, null);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_new_key_inherits_no_response_of_an_old_one_with_its_name(bool isOfFormat20)
    {
        Mount("old");
        await using var router = await RouterHost.StartAsync(settings: [$"--Mesh:ApiKeysFile={KeysFile}", $"--Mesh:Data={_data.Path}"]);
        var client = router.As("old");
        var response = await router.AskAsync(Responses, new { model = "mesh", input = "Hi" });
        var (id, store) = (response.GetProperty("id").GetString()!, router.Responses);
        if (isOfFormat20)
        {
            var old = (await store.LoadAsync(id, default))! with { KeyFingerprint = null };
            await store.DeleteAsync(id, default);
            await store.SaveAsync(id, old, [], default);
        }

        AddNamesake(router);
        await RouterHost.ErrorAsync(await client.GetAsync($"{Responses}/{id}"), 404);
        await RouterHost.ErrorAsync(await client.GetAsync($"{Responses}/{id}/input_items"), 404);
        await RouterHost.ErrorAsync(await client.DeleteAsync($"{Responses}/{id}"), 404);
        await RouterHost.ErrorAsync(await client.PostAsJsonAsync(Responses, new { model = "mesh", input = "x", previous_response_id = id }), 400);
        var item = new { type = "item_reference", id = response.GetProperty("output")[0].GetProperty("id").GetString() };
        await RouterHost.ErrorAsync(await client.PostAsJsonAsync(Responses, new { model = "mesh", input = new[] { item } }), 404);
        var own = (await router.AskAsync(Responses, new { model = "mesh", input = "Hi" })).GetProperty("id").GetString();
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync($"{Responses}/{own}")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await router.As("old").GetAsync($"{Responses}/{id}")).StatusCode);
    }

    [Fact]
    public async Task A_new_key_neither_reads_nor_deletes_the_ratings_of_an_old_one_with_its_name()
    {
        Mount("old");
        _data.Write("feedback.jsonl", """{"at":"2026-01-01T00:00:00Z","completion_id":"of-format-20","key":"ann"}""" + "\n");
        await using var router = await LearningRouter.StartAsync(settings: [$"--Mesh:ApiKeysFile={KeysFile}", $"--Mesh:Data={_data.Path}"]);
        var client = router.Host.As("old");
        await router.RateAsync((await router.AskAsync()).Id, "up");

        AddNamesake(router.Host);
        Assert.Empty(await client.GetStringAsync(Ratings) + await client.GetStringAsync($"{Ratings}?person=ann"));
        Assert.Empty(await router.ExportAsync());
        Assert.Equal(0, (await router.StatusAsync()).Yours);
        Assert.Equal(new(0, 0), await router.ForgetAsync());

        router.Host.As("old");
        Assert.Equal(new(1, 2), await router.ForgetAsync());
    }

    private static string LineOf(string key) => $"ann {ApiKeyFile.HashOf(key)} user\n";

    private void Mount(string key) => _volume.Update(("keys", LineOf(key)));

    private void AddNamesake(RouterHost router)
    {
        _volume.Update(("keys", LineOf("old") + LineOf("new")));
        router.Services.GetRequiredService<ApiKeys>().Reload();
        router.As("new");
    }

    private ApiKeys Start() => new(
        new ConfigurationBuilder().AddCommandLine([$"--Mesh:ApiKeysFile={KeysFile}", $"--Mesh:Data={_data.Path}"]).Build(), new FakeNode(), _time,
        NullLogger<ApiKeys>.Instance);
}
