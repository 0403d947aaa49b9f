using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Admin;

namespace Router.Api.Tests.Admin;

public sealed class SplitApiTests
{
    private static readonly ChainStage Head = new("worker-1", false, new(0, 10), 3_000) { Offload = new("cpu", 0, 11, 0), ComputeMilliseconds = 50 };
    private static readonly ChainStage Tail = new("sam", true, new(10, 22), 5_000) { Offload = new("CUDA0", 23, 23, 4_000), ComputeMilliseconds = 30, LinkMilliseconds = 20 };

    [Fact]
    public async Task The_lists_show_the_chain_and_the_memory_of_all_stages()
    {
        await using var router = await StartAsync();
        var expert = Assert.Single((await GetAsync(router, "/mesh/experts")).GetProperty("experts").EnumerateArray());
        Assert.Equal("big|8000|CUDA0", Fields(expert, "id used_bytes device"));
        Assert.Equal(["worker-1|0|9|cpu|0.5|0", "sam|10|31|CUDA0|0.3|0.2"],
            expert.GetProperty("chain").GetProperty("stages").EnumerateArray().Select(stage => Fields(stage, "host first_layer last_layer device compute_share link_share")));
        var machines = (await GetAsync(router, "/mesh/machines")).GetProperty("machines");
        Assert.Equal(["worker-1|ready|1", "sam|ready|0", "tom|ready|0"], machines.EnumerateArray().Select(machine => Fields(machine, "name state model_count")));
        Assert.Equal("big|A stage is replaced.", Fields(machines[1].GetProperty("stages")[0], "id pause"));
        Assert.False(machines[2].TryGetProperty("stages", out _));
        Assert.Equal("8000|4000", Fields((await GetAsync(router, "/api/ps")).GetProperty("models")[0], "size size_vram"));
        Assert.True(NeedOf(router) is { IsSplit: true, MemoryBytes: 7_500 });
    }

    [Fact]
    public async Task Its_embeddings_are_refused_in_plain_words()
    {
        await using var router = await StartAsync();
        Assert.Contains("is split", await ErrorAsync(router, "/v1/embeddings", """{"model":"big","input":"a"}""", 400));
    }

    [Fact]
    public async Task A_receipt_names_the_machines_before_and_after_a_failover_and_those_last_known_if_the_worker_is_gone()
    {
        await using var router = await StartAsync();
        var (peers, parts) = (router.Pool.Experts.Peers, router.Services.GetRequiredService<AnswerParts>());
        var began = router.Clock.GetTimestamp() - 60 * router.Clock.TimestampFrequency;
        var chain = new Chain([Head, Tail with { Host = "tom" }]) { Former = [new("pat", TimeSpan.FromSeconds(9)), new("old", TimeSpan.FromDays(1))] };
        router.Experts["big"].Leave();
        Assert.Equal(["sam"], (await parts.StagesOfAsync(peers, began, default)).Select(one => one.Machine));
        await Signals.UntilAsync(() => router.Pool.Experts.Peers.IsEmpty, "it has left its pool");
        router.Experts["big"].Change(status => status with { Chain = chain });
        router.Experts["big"].Return();
        Assert.Equal(["tom", "pat", "sam"], (await parts.StagesOfAsync(peers, began, default)).Select(one => one.Machine));
    }

    [Fact]
    public async Task A_model_that_waits_for_machines_says_how_much_is_missing_and_its_pull_keeps_it()
    {
        var workers = new ScriptedWorkers();
        workers.Put("big", ExpertState.Refused, "4 GB are missing.");
        workers["big"].Change(status => status with { MissingBytes = 4_000 });
        await using var router = await RouterHost.StartAsync(workers);
        foreach (var model in new[] { "big", "mesh" })
            Assert.Contains("4 GB are missing.", await ErrorAsync(router, "/v1/completions", $$"""{"model":"{{model}}","prompt":"a"}""", 503));
        Assert.Contains("4 GB are missing. The mesh keeps it", await ErrorAsync(router, "/api/pull", """{"model":"big","stream":false}""", 400));
        Assert.Equal("refused|4000", Fields((await GetAsync(router, "/mesh/experts")).GetProperty("experts")[0], "state missing_bytes"));
        Assert.True(NeedOf(router) is { IsSplit: true, MemoryBytes: 0 });
    }

    [Fact]
    public async Task A_registration_may_ask_for_a_split_but_not_with_replicas()
    {
        await using var router = await RouterHost.StartAsync();
        Assert.Contains("one replica", await ErrorAsync(router, "/mesh/experts", """{"id":"big","model_path":"/b.gguf","split":true,"replicas":2}""", 400));
        using var added = await router.PostAsync("/mesh/experts", """{"id":"big","model_path":"/b.gguf","split":3}""");
        Assert.Equal(3, router.Directory.SpecOf(ExpertId.Parse("big"))!.Stages);
    }

    private static Task<RouterHost> StartAsync()
    {
        var workers = new ScriptedWorkers("big");
        workers.Change("big", card => card with { MemoryBytes = 3_000, WholeBytes = 7_500 });
        workers["big"].Change(status => status with { Chain = new([Head, Tail]) { Pause = "A stage is replaced." } });
        foreach (var machine in new[] { "sam", "tom" })
        {
            workers.Join(new JoinedReplica(machine, IsOwn: true) { State = ExpertState.Refused });
            workers[machine].Change(status => status with { HostsOnlyStages = true });
        }
        return RouterHost.StartAsync(workers);
    }

    private static async Task<string> ErrorAsync(RouterHost router, string path, string body, int status)
    {
        using var response = await router.PostAsync(path, body);
        Assert.Equal(status, (int)response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }

    private static NeededExpert NeedOf(RouterHost router) => Assert.Single(ActivatorUtilities.CreateInstance<MachineNeeds>(router.Services).Rank()!.Experts);

    private static Task<JsonElement> GetAsync(RouterHost router, string path) => router.Client.GetFromJsonAsync<JsonElement>(path);

    private static string Fields(JsonElement json, string names) => string.Join('|', names.Split(' ').Select(json.GetProperty));
}
