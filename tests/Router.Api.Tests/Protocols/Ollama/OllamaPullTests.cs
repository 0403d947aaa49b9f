using System.Text.Json;
using Mesh.Testing;

namespace Router.Api.Tests.Protocols.Ollama;

[Trait("Suite", "Full")]
public sealed class OllamaPullTests : PullingTest
{
    private const string Name = "hf.co/ada/Unix-GGUF:Q8_0", Pull = $"{{'model':'{Name}'}}";

    [Fact]
    public async Task A_pulled_model_shows_its_download_and_keeps_its_name_after_a_restart()
    {
        var rest = new TaskCompletionSource();
        using var lines = await PullHalfAsync(rest.Task);
        rest.SetResult();
        var last = (await lines.ReadToEndAsync()).TrimEnd().Split('\n').Select(line => JsonElement.Parse(line)).ToArray();
        Assert.Equal(($"{Model.Length}", $"{Model.Length}", "success"), (last[^2].Text("completed"), last[^2].Text("total"), last[^1].Text("status")));
        Assert.Matches("^sha256:[0-9a-f]{64}$", last[^2].Text("digest"));
        Assert.Contains(Name, await Client.NamesAsync("tags"));

        await RestartAsync(Checkout.Model("code"));
        await Signals.UntilAsync(async () => (await Client.NamesAsync("tags")).Contains(Name), "its header is read");
        foreach (var name in new[] { Name, "hf:ada/unix-gguf:q8_0" })
            Assert.Equal(name, (await Client.LinesAsync("generate", $"{{'model':'{name}','prompt':'Hi','options':{{'num_predict':2}}}}"))[^1].Text("model"));
        Assert.Equal(["It is up to date.", "success"], (await Client.LinesAsync("pull", Pull))[^2..].Select(line => line.Text("status")));
        Assert.Single(Store.Stored.Specs);
    }

    [Fact]
    public async Task A_pull_that_fails_or_is_cancelled_leaves_nothing()
    {
        Assert.Contains("failed to pull", (await Client.LinesAsync("pull", "{'model':'hf.co/ada/none'}"))[^1].Text("error"));
        Assert.DoesNotContain(Folder.Path, await Client.CurlAsync("pull", "{'model':'hf:ada/junk','stream':false}").RefusalAsync(400));
        Assert.Contains("ada/none", await Client.CurlAsync("pull", "{'model':'hf.co/ada/none','stream':false}").RefusalAsync(400));
        Assert.Empty(Store.Stored.Specs);
        var rest = new TaskCompletionSource();
        (await PullHalfAsync(rest.Task)).Dispose();
        await Signals.UntilAsync(() => Store.Stored.Specs.Count == 0, "the expert is removed");
        rest.SetResult();
    }

    [Fact]
    public async Task A_pull_ends_when_the_hub_keeps_failing_although_the_worker_would_try_on()
    {
        for (var i = 0; i < 100; i++)
            Hub.Troubles.Enqueue(new() { Status = 503, RetryAfter = 1 });
        Assert.Contains("503", (await Client.LinesAsync("pull", Pull))[^1].Text("error"));
        Assert.Empty(Store.Stored.Specs);
    }

    [Fact]
    public async Task An_empty_request_loads_or_unloads_and_show_does_neither()
    {
        Assert.Equal("load", (await Client.OneAsync("chat", "{'model':'code'}")).Text("done_reason"));
        Assert.Equal("unload", (await Client.OneAsync("generate", "{'model':'code','keep_alive':0}")).Text("done_reason"));
        Assert.Equal("llama", (await Client.OneAsync("show", "{'model':'code'}")).Text("model_info/general.architecture"));
        Assert.Empty(await Client.NamesAsync("ps"));
        Assert.Equal(["mesh:latest", "code:latest"], await Client.NamesAsync("tags"));
        var before = DateTimeOffset.UtcNow;
        Assert.Equal("load", (await Client.OneAsync("generate", "{'model':'code','keep_alive':'1h'}")).Text("done_reason"));
        var loaded = Assert.Single(JsonElement.Parse(await Client.GetStringAsync("/api/ps")).GetProperty("models").EnumerateArray());
        Assert.InRange(loaded.GetProperty("expires_at").GetDateTimeOffset(), before.AddMinutes(59), DateTimeOffset.UtcNow.AddMinutes(61));
        Assert.Matches("^[0-9a-f]{64}$", loaded.Text("digest"));
    }

    [Fact]
    public async Task A_pulled_repository_answers_to_the_name_of_its_file()
    {
        Hub.Add("ada/Birds-GGUF", "Heron-1.5B-Q8_0.gguf", Model);
        await Client.LinesAsync("pull", "{'model':'hf.co/ada/Birds-GGUF'}");
        var lines = await Client.LinesAsync("generate", "{'model':'heron-1.5b','prompt':'Hi','options':{'num_predict':2}}");
        Assert.True(lines[^1].GetProperty("done").GetBoolean());
    }

    [Fact]
    public async Task Delete_removes_a_download_that_is_running_interrupted_or_whole()
    {
        using (var running = await PullHalfAsync(new TaskCompletionSource().Task))
        {
            await DeleteAsync(200);
            Assert.Contains("removed", await running.ReadToEndAsync());
        }
        (await PullHalfAsync(new TaskCompletionSource().Task)).Dispose();
        await Signals.UntilAsync(() => Store.Stored.Specs.Count == 0, "the expert is removed");
        await DeleteAsync(200);
        await Client.LinesAsync("pull", Pull);
        await DeleteAsync(200);
        await DeleteAsync(404);

        async Task DeleteAsync(int status)
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, "/api/delete") { Content = new StringContent(Pull.Replace('\'', '"')) };
            using var response = await Client.SendAsync(request);
            Assert.Equal(status, (int)response.StatusCode);
            Assert.Empty(Directory.GetDirectories(Path.Combine(Folder.Path, "hub"), "models--*"));
        }
    }

    /// <returns>The lines that follow the one with half of the file.</returns>
    private async Task<StreamReader> PullHalfAsync(Task rest)
    {
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Model.Length / 2, Rest = rest });
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/pull") { Content = new StringContent(Pull.Replace('\'', '"')) };
        var lines = new StreamReader(await (await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).Content.ReadAsStreamAsync());
        Assert.Equal("""{"status":"pulling manifest"}""", await lines.ReadLineAsync());
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (JsonElement.Parse((await lines.ReadLineAsync(limit.Token))!).GetProperty("completed").GetInt64() < Model.Length * 0.49)
        {
        }
        return lines;
    }
}
