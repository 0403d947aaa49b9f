using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Features.Requests;

public sealed class RequestRouteTests : IDisposable
{
    private static readonly object Hello = new { model = "alpha", prompt = "Hi" };
    private readonly TemporaryFolder _data = new();

    private string Data => $"--Mesh:Data={_data.Path}";

    public void Dispose() => _data.Dispose();

    [Theory, InlineData("/v1/chat/completions"), InlineData("/v1/completions"), InlineData("/v1/responses"), InlineData("/v1/messages")]
    [InlineData("/api/chat"), InlineData("/api/generate"), InlineData("/completion")]
    public async Task Each_API_leaves_one_record_of_an_answer(string path)
    {
        await using var router = await RouterHost.SharedAsync();
        object[] messages = [new { role = "user", content = "Hi" }];
        foreach (var stream in (bool[])[false, true])
        {
            var record = await router.Client.RecordOfAsync(
                new { model = "alpha:latest", messages, prompt = path == "/v1/responses" ? null : "Hi", input = "Hi", max_tokens = 99, stream }, path);
            Assert.Equal(("alpha", RequestOutcome.Finished), (record.Model, record.Outcome));
            Assert.True(record is { PromptTokens: > 0, CompletionTokens: > 0, MaxTokens: > 0, ReadSeconds: > 0, WriteSeconds: > 0 });
            Assert.Equal(path.StartsWith("/v1", StringComparison.Ordinal), record.Id != record.RequestId);
        }
    }

    [Theory, InlineData("/v1/embeddings"), InlineData("/v1/rerank"), InlineData("/api/embed"), InlineData("/api/embeddings")]
    [InlineData("/embedding")]
    public async Task Each_API_leaves_one_record_of_embeddings(string path)
    {
        await using var router = await RouterHost.SharedAsync();
        var record = await router.Client.RecordOfAsync(
            new { model = "beta", input = "Hi", prompt = "Hi", query = "Hi", documents = (string[])["Ho"] }, path);
        Assert.True(record is { Outcome: RequestOutcome.Finished, PromptTokens: > 0, MaxTokens: null, Replicas: [{ Replica: "beta" }] });
    }

    [Theory, InlineData("limit=0"), InlineData("limit=1001"), InlineData("offset=-1"), InlineData("since=1/2"), InlineData("after=x")]
    [InlineData("order=up"), InlineData("background=1"), InlineData("until=2020-01-01&since=2021-01-01")]
    public async Task A_wrong_query_is_named(string query)
    {
        await using var router = await RouterHost.SharedAsync();
        var error = await RouterHost.ErrorAsync(await router.Client.GetAsync($"/mesh/requests?{query}"), 400);
        Assert.Equal(query.Split('=')[0], error.GetProperty("param").GetString());
    }

    [Fact]
    public async Task Queries_choose_among_the_records_and_other_routes_leave_none()
    {
        await using var router = await RouterHost.StartAsync(settings: Data);
        foreach (var model in (string[])["alpha", "beta", "unknown", "gamma"])
        {
            router.Clock.Advance(TimeSpan.FromSeconds(1));
            (await router.Client.PostAsJsonAsync("/v1/completions", new { model, prompt = "Hi" })).Dispose();
        }
        await router.AskAsync("/v1/tokenize", new { model = "alpha", text = "Hi" });
        await router.AskAsync("/v1/completions", new { prompt = "Hi", mesh = new { background = true } });
        var all = await router.Client.RecordsAsync("order=slowest");
        Assert.Equal(all.Requests.OrderByDescending(one => one.Seconds), all.Requests);
        Assert.Equal((3, 3L), (all.Total, all.Days.Sum(day => day.Requests)));
        var second = all.Requests.Single(one => one.Number == 2).At;
        (string, string)[] cases =
        [
            ("", "321"), ("background=true", "4321"), ("limit=1&offset=1", "2"), ("after=2", "3"), ("model=alpha&model=gamma", "31"),
            ("id=4", "4"), ($"since={second:O}", "32"), ($"until={second:O}", "21"), ("key=x", ""), ("machine=x", ""),
            ("since=2020-01-01T00:00:00Z&offset=2147483647", ""),
        ];
        foreach (var (query, numbers) in cases)
            Assert.Equal(numbers, string.Concat((await router.Client.RecordsAsync(query)).Requests.Select(one => one.Number)));
    }

    [Fact]
    public async Task Requests_that_wait_leave_are_refused_or_fail_have_records()
    {
        var release = new TaskCompletionSource();
        await using var router = await RouterHost.StartAsync(
            null, new ScriptedLoop { Before = (_, stop) => release.Task.WaitAsync(stop) },
            Data, "--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1", "--Mesh:Router:MaxQueued=1");
        var first = router.Client.RecordOfAsync(Hello);
        await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Running == 1);
        using var leave = new CancellationTokenSource();
        var second = router.Client.PostAsJsonAsync("/v1/completions", Hello, leave.Token);
        await router.Pool.Queue.UntilAsync(() => router.Pool.Queue.Waiting == 1);
        Assert.True(await router.Client.RecordOfAsync(Hello)
            is { Outcome: RequestOutcome.Refused, Error: "rate_limit_exceeded", PromptTokens: > 0, Replicas: [{ Replica: "alpha" }] });
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        await Signals.UntilAsync(async () =>
            (await router.Client.RecordsAsync()).Requests[0] is { Outcome: RequestOutcome.Abandoned, QueueSeconds: > 0, ReadSeconds: 0 });
        release.SetException(new InvalidOperationException());
        Assert.True(await first is { Outcome: RequestOutcome.Failed, Error: "internal_error", QueueSeconds: 0 });
    }

    [Fact]
    public async Task A_wait_for_a_load_that_takes_too_long_is_loading()
    {
        await using var router = await RouterHost.StartAsync(settings: [Data, "--Mesh:Router:LoadTimeout=00:00:00.2"]);
        await router.PutAsync("alpha", ExpertState.Loading, progress: 0.5f);
        var record = await router.Client.RecordOfAsync(Hello);
        Assert.True(record is { Outcome: RequestOutcome.Refused, LoadSeconds: > 0, Replicas: [{ Load: LoadReason.First }] }, $"{record}");
    }

    [Fact]
    public async Task A_key_and_a_door_of_one_name_each_see_only_their_own()
    {
        using var keys = new TemporaryKeys();
        var key = new ApiKeyFile(keys.File).Add("sam");
        await using var router = await RouterHost.StartAsync(settings: [Data, $"--Mesh:ApiKeysFile={keys.File}"]);
        await using var door = await DoorLine.StartAsync(router);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", key);
        foreach (var client in (HttpClient[])[router.Client, door.Client])
        {
            var record = await client.RecordOfAsync(new { prompt = Enumerable.Range(300, 200) });
            Assert.Equal(("sam", client == door.Client, MissReason.New), (record.Key, record.Door, record.CacheMiss?.Reason));
            Assert.True(await client.RecordsAsync() is { Total: 1, Days: [{ Requests: 1, PromptTokens: 200 }] });
        }
        Assert.Empty((await router.Client.RecordsAsync("id=2")).Requests);
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", keys.Key);
        Assert.True(await router.Client.RecordsAsync() is { Total: 2, Days.Count: 2 });
        Assert.DoesNotContain("owner", await router.Client.GetStringAsync("/mesh/requests"));
    }

    [Fact]
    public async Task A_record_says_what_was_on_the_GPU_and_what_each_stage_took()
    {
        var toys = new ScriptedWorkers();
        foreach (var name in (string[])["alpha", "beta", "gamma"])
            toys.PutToy(name, 1);
        toys.Offload("alpha", new("CUDA0", 9, 9, 1) { CpuExpertLayers = 2 });
        toys["alpha"].Change(status => status with { CacheInRam = true });
        toys.Offload("beta", new(Hardware.Cpu, 0, 9, 0, "The GPU is full."));
        toys.Offload("gamma", new(Hardware.Cpu, 0, 9, 0));
        var chain = new Chain([new("far", true, new(0, 9), 1) { ComputeMilliseconds = 2, LinkMilliseconds = 30 }]);
        toys["gamma"].Change(status => status with { Chain = chain });
        await using var router = await RouterHost.StartToysAsync(toys, null, Data);
        var work = (await router.Client.RecordOfAsync(new { prompt = "Hi", max_tokens = 2 })).Replicas.OrderBy(one => one.Replica).ToList();
        Assert.Equal([new(7, 9, true), new(0, 9, false), null], work.Select(one => one.Gpu));
        Assert.Equal(new("far", 2, 30), Assert.Single(work[2].Stages!));
    }
}
