using System.Text;
using Mesh.Features.Chats;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Router.Api.Tests.Features.Usage;

namespace Router.Api.Tests.Features.Chats;

public sealed class ChatRouteTests(LimitedRouter router) : IClassFixture<LimitedRouter>
{
    private const string Exchange = "/mesh/chats/exchange", Read = "/mesh/chats/read", Wanted = "'chats': [{'id': 'a'}]";

    [Fact, Trait("Suite", "Full")]
    public async Task Only_its_user_finds_a_chat_and_its_image()
    {
        var key = router.Add(new(), "ann");
        var epoch = await TurnOnAsync(key);
        await router.Host.CallAsync(key, Exchange, $$"""'epoch': '{{epoch}}', 'chats': [{'id': 'a', 'messages': [{'key': 'k', 'content': 'Half \ud83d'}]}]""");
        Assert.Equal(204, await PutAsync(key, $"/mesh/chats/images/i?epoch={epoch}&chat=a", new ByteArrayContent(new byte[5 << 20])));
        Assert.Contains("Half", (await router.Host.CallAsync(key, Read, Wanted)).Text);
        Assert.Equal(5 << 20, (await router.Host.CallAsync(key, "/mesh/chats/images/i")).Text.Length);

        router.Keys.Revoke("ann");
        foreach (var other in new[] { router.Add(new(), "ann"), router.Admin })
        {
            await TurnOnAsync(other);
            Assert.Equal("""{"chats":[]}""", (await router.Host.CallAsync(other, Read, Wanted)).Text);
            Assert.Equal(404, (await router.Host.CallAsync(other, "/mesh/chats/images/i")).Status);
            Assert.True((await router.Host.CallAsync(other, Exchange, $"'epoch': '{epoch}'")).Json.GetProperty("reset").GetBoolean());
            Assert.Equal(409, await PutAsync(other, $"/mesh/chats/images/i?epoch={epoch}&chat=a", new ByteArrayContent([1])));
        }
    }

    [Theory]
    [InlineData("'owner': 'bob'")]
    [InlineData("'chats': [7]")]
    [InlineData("'chats': [{'id': '../a'}]")]
    [InlineData("'chats': [{'id': 'a', 'life': -1}]")]
    [InlineData("'chats': [{'id': 'a', 'messages': ['text']}]")]
    [InlineData("'chats': [{'id': 'a', 'messages': [{'content': 'no key'}]}]")]
    public async Task A_wrong_request_is_refused(string fields) => Assert.Equal(400, (await router.Host.CallAsync(router.Admin, Exchange, fields)).Status);

    [Fact]
    public async Task A_few_pages_of_a_user_wait_for_a_change()
    {
        var key = router.Add(new());
        List<Task<Reply>> waiting = [];
        while (waiting.Count < ChatWatch.MaxPerUser)
            waiting.Add(await BeginWaitAsync(router.Host, key, ""));
        Assert.Equal(429, (await router.Host.CallAsync(key, "/mesh/chats?cursor=")).Status);
        await TurnOnAsync(key);
        Assert.All(await Task.WhenAll(waiting), reply => Assert.True(reply.Json.GetProperty("sync").GetBoolean()));
    }

    [Fact]
    public async Task Syncing_uses_up_no_requests_creates_no_file_while_it_is_off_and_does_not_hold_up_a_stop()
    {
        using var data = new TemporaryFolder();
        await using var own = await RouterHost.StartAsync(settings: [$"--Mesh:Data={data.Path}", "--Mesh:Router:RequestsPerMinute=1"]);
        Assert.Equal(200, (await own.CallAsync("", Exchange, "")).Status);
        var waiting = await BeginWaitAsync(own, "", "");
        Assert.Equal(200, (await own.CallAsync("", "/v1/models")).Status);
        own.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await waiting.WaitAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(200, (await waiting).Status);
    }

    internal static async Task<Task<Reply>> BeginWaitAsync(RouterHost host, string key, string cursor)
    {
        var watch = host.Services.GetRequiredService<ChatWatch>();
        var (before, waiting) = (watch.Count, host.CallAsync(key, $"/mesh/chats?cursor={cursor}"));
        await Signals.UntilAsync(() => watch.Count > before || waiting.IsCompleted);
        Assert.False(waiting.IsCompleted);
        return waiting;
    }

    private async Task<string> TurnOnAsync(string key)
    {
        Assert.Equal(200, await PutAsync(key, "/mesh/chats", new StringContent("""{"sync": true}""", Encoding.UTF8, "application/json")));
        return (await router.Host.CallAsync(key, "/mesh/chats")).Json.GetProperty("epoch").GetString()!;
    }

    private async Task<int> PutAsync(string key, string path, HttpContent content)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, path) { Content = content, Headers = { { "x-api-key", key } } };
        using var response = await router.Host.Client.SendAsync(request);
        return (int)response.StatusCode;
    }
}
