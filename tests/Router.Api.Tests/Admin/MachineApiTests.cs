using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Features.Status;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Admin;

public sealed class MachineApiTests
{
    private static readonly Computer Large = new("EPYC 9354", 64, 256_000_000_000, [new("CUDA0", "GeForce RTX 4090", 24_000_000_000, 20_000_000_000, false)]);

    [Fact]
    public async Task Machines_and_workers_are_listed_with_hardware_models_speed_load_and_share()
    {
        WorkerProfile[] workers = [new("a", "worker-1", Hardware.CpuOnly, new("here", 1)) { Computer = Large }, new("b", "worker-2", null, new("here", 1))];
        await using var router = await RouterHost.StartAsync();
        router.Experts.Workers = workers;
        await router.JoinAsync(new("sam", "alpha", IsOwn: true), new("tom", "alpha"), new("zoe") { IsAway = true });
        router.Experts["sam"].Load.AddTokens(30);
        router.Experts["sam"].Load.AddSessions(1);
        router.Experts["sam"].Load.OtherSessions = 2;
        router.Experts["tom"].Load.AddTokens(10);

        var list = await GetAsync(router, "/mesh/machines");
        Assert.Equal(
            [
                "worker-1|worker|ready|untrusted|3|1000|5000|0|0|0", "worker-2|worker|away|untrusted|0|||0|0|0", "sam|joined|ready|own|1|20|200|3|30|0.75",
                "tom|joined|ready|untrusted|1|20|200|0|10|0.25", "zoe|joined|away|untrusted|1|||0|0|0",
            ],
            Rows(list, "machines", "name kind state trust model_count tokens_per_second prompt_tokens_per_second sessions tokens share"));
        Assert.Equal("""{"machines":5,"workers":2,"joined":3,"states":{"ready":3,"away":2},"sessions":3,"tokens":40}""", list.GetProperty("totals").GetRawText());
        var machines = list.GetProperty("machines");
        Assert.Equal("""{"cpu":"EPYC 9354","cores":64,"memory_bytes":256000000000,"gpus":[{"name":"GeForce RTX 4090","memory_bytes":24000000000}]}""",
            machines[0].GetProperty("hardware").GetRawText());
        Assert.Equal(["sam|alpha|"], Rows(machines[2], "models", "id replica_of only_by_name"));
        Assert.Contains("Mesh__UntrustedReplicas=true", Assert.Single(Rows(machines[3], "models", "only_by_name")));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Thousands_are_searched_filtered_sorted_and_paged()
    {
        await using var router = await RouterHost.StartAsync();
        await router.JoinAsync([.. Enumerable.Range(1, 5000).Select(i => new JoinedReplica($"m{i}", i % 2 == 0 ? "alpha" : "beta")
        {
            Speed = i, IsAway = i % 10 == 0, Computer = i == 77 ? Large : null,
        })]);
        (string Query, int Total, string Names)[] cases =
        [
            ("limit=3", 5001, "worker-1 m1 m2"), ("offset=9&limit=2", 5001, "m9 m10"), ("offset=6000", 5001, ""), ("state=away&order=desc&limit=2", 500, "m5000 m4990"),
            ("sort=speed&limit=2", 5001, "m4999 m4998"), ("search=rtx+EPYC", 1, "m77"), ("search=beta&state=ready&limit=2", 2501, "worker-1 m1"),
        ];
        foreach (var expected in cases)
        {
            var list = await GetAsync(router, $"/mesh/machines?{expected.Query}");
            Assert.Equal(expected, (expected.Query, list.GetProperty("total").GetInt32(), string.Join(' ', Rows(list, "machines", "name"))));
        }
    }

    [Fact]
    public async Task A_wrong_parameter_is_named_with_its_value()
    {
        await using var router = await RouterHost.SharedAsync();
        foreach (var query in (string[])["machines?limit=1001", "machines?offset=-1", "machines?sort=age", "machines?order=up", "machines?state=gone", "experts?replicas=x"])
        {
            var (error, given) = (await RouterHost.ErrorAsync(await router.Client.GetAsync($"/mesh/{query}"), 400), query.Split('?', '='));
            Assert.Equal(given[1], error.GetProperty("param").GetString());
            Assert.Contains($"'{given[2]}'", error.GetProperty("message").GetString());
        }
    }

    [Fact]
    public async Task Work_counts_for_a_minute_and_outlasts_a_connection()
    {
        await using var router = await RouterHost.StartAsync();
        var (time, sam) = (new FakeTimeProvider(), ExpertId.Parse("sam"));
        using var work = ActivatorUtilities.CreateInstance<RecentWork>(router.Services, time);
        await router.JoinAsync(new JoinedReplica("sam"));
        router.Experts["sam"].Load.AddTokens(5);
        Assert.Equal(5, work.Read()[sam]);
        time.Advance(TimeSpan.FromSeconds(40));
        router.Experts["sam"].Load.AddTokens(2);
        await router.JoinAsync(new JoinedReplica("sam"));
        router.Experts["sam"].Load.AddTokens(1);
        await router.Directory.SetOfflineAsync(sam, false, default);
        Assert.Equal(8, work.Read()[sam]);
        foreach (var isOffline in (bool[])[true, false])
        {
            await router.Directory.SetOfflineAsync(sam, isOffline, default);
            Assert.Equal(8, work.Read()[sam]);
        }
        time.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(3, work.Read()[sam]);
        time.Advance(TimeSpan.FromSeconds(40));
        Assert.Empty(work.Read());
    }

    [Fact]
    public async Task Replicas_follow_their_expert_and_count_once()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("alpha", "beta"), null, "--Mesh:UntrustedReplicas=true");
        await router.JoinAsync(new("sam", "alpha"), new("tom", "alpha") { IsAway = true }, new("zoe") { IsAway = true });
        Assert.Equal(["alpha|ready|||3|2", "sam|ready|sam|alpha|0|0", "tom|away|tom|alpha|0|0", "beta|ready|||1|1", "zoe|away|zoe||1|0"],
            Rows(await GetAsync(router, "/mesh/experts"), "experts", "id state machine replica_of replica_count replicas_ready"));
        Assert.Equal(["alpha", "sam", "beta"], Rows(await GetAsync(router, "/mesh/experts?limit=2&replicas=1"), "experts", "id"));
        Assert.Equal(["tom", "zoe"], Rows(await GetAsync(router, "/mesh/experts?search=away"), "experts", "id"));
        Assert.Equal(["sam"], Rows(await GetAsync(router, "/mesh/experts?only=sam,No+One"), "experts", "id"));
        Assert.Equal("2|3|3|5", Fields(await GetAsync(router, "/mesh/status"), "experts_ready experts_known replicas_ready replicas_known"));
    }

    [Fact]
    public async Task Health_is_degraded_while_a_phase_lacks_experts()
    {
        await using var router = await RouterHost.StartAsync();
        await router.GovernAsync(Configurations.Of(1, new() { Phase = 3 }));
        var health = await GetAsync(router, "/health");
        Assert.Equal("Degraded", Fields(health, "status"));
        Assert.Contains("needs 4 experts online but has 3", health.GetRawText());
        await router.JoinAsync(new JoinedReplica("sam"));
        Assert.Equal("Healthy", Fields(await GetAsync(router, "/health"), "status"));
    }

    private static Task<JsonElement> GetAsync(RouterHost router, string path) => router.Client.GetFromJsonAsync<JsonElement>(path);

    private static string Fields(JsonElement json, string names) => string.Join('|', names.Split(' ').Select(json.GetProperty));

    private static string[] Rows(JsonElement json, string list, string names) => [.. json.GetProperty(list).EnumerateArray().Select(row => Fields(row, names))];
}
