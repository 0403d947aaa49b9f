using System.Text.Json;
using Mesh.Features.Status;
using Mesh.Testing;
using Mesh.Testing.Servers;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Admin;

public sealed class MapApiTests
{
    private const string Home = "worker:worker-1", Attic = "joined:attic";
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    [Fact]
    public async Task The_workers_of_a_computer_are_one_machine_whose_memory_counts_once()
    {
        await using var house = await Household.StartAsync();
        var (router, host) = (house.Router, Environment.MachineName);
        var map = await MapAsync(router);
        Assert.Equal([(host, "ready"), ("attic", "ready"), ("zoe", "away")], map.Nodes.Select(node => (node.HostName, node.State)));
        Assert.Equal(new(7_000_000_000, 64_000_000_000), map.Nodes[0].Memory);
        Assert.Equal(new(3_000_000_000, 24_000_000_000), map.Nodes[0].GpuMemory);
        Assert.Equal(["big", "alpha", "beta"], map.Nodes[0].Models.Select(model => model.Name));
        Assert.Equal([("worker-1", host), ("attic", "attic")], Assert.Single(map.Chains).Stages.Select(stage => (stage.Host, stage.HostName)));

        // Two computers may have the same name, and a worker may tell none.
        router.Experts.Workers = [.. router.Experts.Workers, Household.Worker("worker-3", host, "twin"), Household.Worker("old", null, "far")];
        Assert.Equal(["old old", $"worker-1 {host}", $"worker-2 {host}", $"worker-3 {host}"], await WorkersAsync(""));
        Assert.Equal(["old old", $"worker-1 {host}", $"worker-3 {host}"], await WorkersAsync("computer"));

        async Task<IEnumerable<string>> WorkersAsync(string group) =>
            (await router.Client.GetFromJsonAsync<MachineList>($"/mesh/machines?search=worker&group={group}", Json))!.Machines
            .Select(machine => $"{machine.Name} {machine.HostName}").Order();
    }

    [Fact]
    public async Task A_request_is_told_while_it_runs_and_once_if_it_has_ended_unseen()
    {
        await using var house = await Household.StartAsync();
        var (router, release) = (house.Router, house.Hold());
        var asking = house.AskAsync("big");
        await Signals.UntilAsync(async () => (await MapAsync(router)).Flows.Count > 0, "it runs");
        var running = await MapAsync(router);
        Assert.Equal([new(Home, Home, 1, 0), new(Home, Attic, 1, 0)], running.Flows);
        Assert.True(running.Chains[0].Busy);
        Assert.DoesNotContain("secret", await router.Client.GetStringAsync("/mesh/map"));
        release.SetResult();
        await asking;

        await house.AskAsync("attic");
        await router.AskAsync("/v1/embeddings", new { model = "attic", input = "Hi" });
        await router.AskAsync("/api/embed", new { model = "attic", input = "Hi" });
        Assert.Equal([new(Home, Attic, 0, 3)], (await MapAsync(router, running.Revision)).Flows);
        Assert.Empty((await MapAsync(router)).Flows);
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/mesh/map?after=x"), 400);
    }

    [Fact]
    public async Task A_request_comes_from_its_door_which_cannot_read_the_map()
    {
        await using var router = await RouterHost.StartToysAsync();
        await using var line = await DoorLine.StartAsync(router);
        using var answer = await line.Client.PostAsJsonAsync("/v1/completions", Household.Question("mesh"));
        Assert.Equal([new("joined:sam", Home, 0, 1)], (await MapAsync(router, 0)).Flows);
        await RouterHost.ErrorAsync(await line.Client.GetAsync("/mesh/map?wake=false"), 403);
    }

    [Fact]
    public async Task Another_server_is_a_node_that_requests_go_to()
    {
        await using var server = (await StandInServer.StartAsync()).AsLmStudio();
        server.Models = ["heron"];
        await using var router = await RouterHost.StartAsync();
        using var added = await router.PostAsync("/mesh/experts", $$"""{"id":"studio","model_path":"server:{{server.Url}}v1"}""");
        await Signals.UntilAsync(async () => (await MapAsync(router)).Nodes[^1].Models is [{ Name: "heron", State: "ready" }], "it is listed");
        await router.AskAsync("/v1/chat/completions", new { model = "heron", messages = new[] { new { role = "user", content = "Hi" } } });
        Assert.Equal([new("router", $"server:{server.Url.Authority}", 0, 1)], (await MapAsync(router, 0)).Flows);
    }

    private static async Task<MeshMap> MapAsync(RouterHost router, int? after = null) =>
        (await router.Client.GetFromJsonAsync<MeshMap>($"/mesh/map?after={after}", Json))!;
}
