using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Options;
using Router.Api.Admin;

namespace Router.Api.Tests.Workers;

/// <summary>Which replicas are one expert, and who is asked for which name, through the whole router.</summary>
public sealed class ReplicaGroupsTests
{
    /// <summary>Toys answer at once. So a replica that is to be preferred claims more than can be measured, and counts only until it has answered.</summary>
    private const float Fastest = 1e7f;

    [Fact]
    public async Task A_machine_with_the_same_files_serves_the_experts_name_with_one_vote_and_keeps_its_own()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).OnWorker("talk", 2).OnMachine("sam", 1, isOwn: true, Fastest).OnMachine("kim", 3, isOwn: true).ApplyAsync();
        Assert.Equal(["code@sam", "kim", "talk"], await mesh.VotersAsync("mesh"));
        Assert.Equal(["sam"], await mesh.VotersAsync("sam"));
        Assert.Equal(["code", "talk", "kim"], mesh.Directory.Experts.Select(name => name.Value));
        mesh["code"].Leave();
        await mesh.HasPeersAsync(3);
        Assert.Equal(["code@sam"], await mesh.VotersAsync("code"));
        Assert.Contains("\"code\"", await mesh.Client.GetStringAsync("/v1/models"));
    }

    [Fact]
    public async Task Workers_hash_nothing_until_a_machine_brings_a_model()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).ApplyAsync();
        await mesh.VotersAsync("mesh");
        Assert.False(mesh["code"].WasHashed);
    }

    [Fact]
    public async Task Nobody_is_told_of_the_same_files_before_the_worker_has_hashed_its_own()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        var (hashing, sam) = (new TaskCompletionSource(), ExpertId.Parse("sam"));
        mesh.OnWorker("code", 1).OnMachine("sam", 1, isOwn: true)["code"].Hashing = hashing.Task;
        await ApplyWithoutDigestAsync(mesh);
        var needs = new MachineNeeds(mesh.Directory, new FakeNode(), Options.Create(new RegistryOptions()), mesh.Clock);
        Assert.Equal(new(sam), needs.StandingOf("sam", sam));
        Assert.DoesNotContain("machine is untrusted", await mesh.Client.GetStringAsync("/mesh/experts"));

        hashing.SetResult();
        await Signals.UntilAsync(() => needs.StandingOf("sam", sam) with { Naming = null } == new ReplicaStanding(sam, "code"), "sam is a replica of code");
    }

    [Fact]
    public async Task Two_entries_with_one_file_stay_two_experts_and_a_machine_with_both_serves_both()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("a", 1).OnWorker("b", 1).OnMachine("sam.a", 1, isOwn: true, Fastest).OnMachine("sam.b", 1, isOwn: true, Fastest).ApplyAsync();
        Assert.Equal(["a@sam.a", "b@sam.b"], await mesh.VotersAsync("mesh"));
    }

    [Theory, InlineData("a"), InlineData("b"), Trait("Suite", "Full")]
    public async Task A_copy_of_one_such_entry_serves_that_one_whichever_is_hashed_first(string name)
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        var (hashing, copy) = (new TaskCompletionSource(), ExpertId.Parse($"sam.{name}"));
        mesh.OnWorker("a", 1).OnWorker("b", 1).OnMachine(copy.Value, 1, isOwn: true, Fastest)[name].Hashing = hashing.Task;
        await ApplyWithoutDigestAsync(mesh);
        Assert.Equal(name, mesh.Directory.ExpertOf(copy).Value);

        hashing.SetResult();
        await mesh.Directory.UntilAsync(() => !mesh.Directory.Now.Groups.IsUndecided(copy));
        Assert.Equal([$"{name}@{copy}"], await mesh.VotersAsync(name));
    }

    [Theory, InlineData(false, "code"), InlineData(true, "code@sam")]
    public async Task An_untrusted_machine_serves_an_own_expert_only_where_the_operator_allows_it(bool isAllowed, string voter)
    {
        await using var mesh = await ScriptedMesh.StartAsync($"--Mesh:UntrustedReplicas={isAllowed}");
        await mesh.OnWorker("code", 1).OnMachine("sam", 1, isOwn: false, Fastest).ApplyAsync();
        Assert.Equal([voter], await mesh.VotersAsync("code"));
        Assert.Single(await mesh.VotersAsync("mesh"));
        Assert.Equal(isAllowed, mesh["sam"].Toy.Steps > 0);
        Assert.Equal(["sam"], await mesh.VotersAsync("sam"));
    }

    [Fact]
    public async Task An_own_expert_fails_rather_than_go_to_an_untrusted_machine()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).OnMachine("sam", 1, isOwn: false).ApplyAsync();
        mesh["code"].Leave();
        await mesh.HasPeersAsync(1);
        var asking = Task.WhenAll(
            mesh.PostAsync("code"), mesh.Client.PostAsJsonAsync("/v1/embeddings", new { model = "code", input = "secret" }));
        await mesh.Clock.RunUntilAsync(asking, pause => pause <= new EnsembleOptions().NoExpertGrace);
        Assert.All(await asking, answer => Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode));
        Assert.Equal((0, 0), (mesh["sam"].Toy.Steps, mesh["sam"].Embeddings));
    }

    [Fact]
    public async Task A_stranger_that_came_first_does_not_take_over_the_model_of_an_own_machine()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnMachine("sam", 1, isOwn: false, Fastest).ApplyAsync();
        await mesh.OnMachine("kim", 1, isOwn: true).ApplyAsync();
        Assert.Equal(["kim"], await mesh.VotersAsync("mesh"));
    }

    [Fact]
    public async Task Machines_with_a_model_that_no_worker_has_serve_the_name_of_the_first()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnMachine("sam", 1, isOwn: false).OnMachine("kim", 1, isOwn: false, Fastest).ApplyAsync();
        Assert.Equal(["sam@kim"], await mesh.VotersAsync("sam"));
    }

    [Fact]
    public async Task A_replica_that_is_offline_leaves_text_and_vectors_to_the_others()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).OnMachine("sam", 1, isOwn: true, speed: 1).ApplyAsync();
        await mesh.Directory.SetOfflineAsync(ExpertId.Parse("code"), offline: true, CancellationToken.None);
        Assert.Equal(["code@sam"], await mesh.VotersAsync("code"));
        using var vector = await mesh.Client.PostAsJsonAsync("/v1/embeddings", new { model = "code", input = "text" });
        Assert.Equal((HttpStatusCode.OK, 1), (vector.StatusCode, mesh["sam"].Embeddings));
    }

    [Fact]
    public async Task Among_many_strangers_an_own_expert_always_takes_part_and_a_request_can_keep_to_it()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        mesh.OnWorker("own", 1000);
        for (var i = 0; i < 100; i++)
            mesh.OnMachine($"m{i}", i + 1, isOwn: false);
        await mesh.ApplyAsync();
        Assert.Equal(["own"], await mesh.VotersAsync("mesh", new { trace = true, own_machines = true }));
        using var refused = await mesh.PostAsync("m1", new { own_machines = true });
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Single(mesh.Hosts, host => host.Toy.Steps > 0);
        for (var i = 0; i < 10; i++)
            Assert.Contains("own", await mesh.VotersAsync("mesh"));
    }

    /// <summary>A machine's model waits ten seconds for a worker that still hashes.</summary>
    private static Task ApplyWithoutDigestAsync(ScriptedMesh mesh) =>
        mesh.Clock.RunUntilAsync(mesh.ApplyAsync(), pause => pause == TimeSpan.FromSeconds(10));
}
