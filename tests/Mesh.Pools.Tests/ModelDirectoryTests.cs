using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;

namespace Mesh.Pools.Tests;

public sealed class ModelDirectoryTests : IAsyncLifetime
{
    private static readonly ModelNeeds Write = new(ModelUse.Write);

    private readonly ToyMesh _mesh = new(("A", ["alpha", "beta", "encoder"]), ("B", ["other"]));

    [Fact]
    public async Task A_name_leads_to_the_pool_of_its_expert_and_the_mixture_to_the_first()
    {
        using var mixture = await LeaseAsync("mesh", Write);
        using var other = await LeaseAsync("other", Write);
        Assert.Equal((_mesh.Models.Pools[0], null, "A"), (mixture.Pool, mixture.Only?.Value, mixture.Tokenizer!.ChatTemplate));
        Assert.Equal((_mesh.Models.Pools[1], "other", "B"), (other.Pool, other.Only?.Value, other.Tokenizer!.ChatTemplate));
    }

    [Fact]
    public async Task A_full_queue_refuses_nobody_of_another_pool_and_a_lease_gives_its_places_back()
    {
        using (var first = await LeaseAsync("mesh", Write))
        {
            await first.EnterAsync(2, isBackground: false, default);
            using var second = await LeaseAsync("alpha", Write);
            Assert.Equal(ErrorKind.Busy, (await Assert.ThrowsAsync<ApiException>(() => second.EnterAsync(1, isBackground: false, default).AsTask())).Kind);
            using var other = await LeaseAsync("other", Write);
            await other.EnterAsync(1, isBackground: false, default);
            Assert.Equal([2, 1], _mesh.Models.Pools.Select(pool => pool.Queue.Running));
        }
        Assert.All(_mesh.Models.Pools, pool => Assert.Equal(0, pool.Queue.Running));
    }

    [Theory]
    [InlineData("nobody", null, ErrorKind.NotFound, "model_not_found")]
    [InlineData("encoder", null, ErrorKind.Invalid, "model_not_supported")]
    [InlineData("beta", null, ErrorKind.Unavailable, "no_experts")]
    [InlineData("mesh", "nobody", ErrorKind.Invalid, "expert_not_found")]
    [InlineData("mesh", "mesh", ErrorKind.Invalid, "invalid_value")]
    [InlineData("mesh", "beta", ErrorKind.Unavailable, "no_experts")]
    public async Task A_model_that_cannot_do_what_is_needed_is_refused(string model, string? member, ErrorKind kind, string code)
    {
        _mesh.Quarantined.Add("beta");
        var error = await Assert.ThrowsAsync<ApiException>(() => LeaseAsync(model, Write with { Experts = member is null ? null : [member] }));
        Assert.Equal((kind, code), (error.Kind, error.Code));
    }

    [Fact]
    public async Task The_members_that_a_request_names_are_the_only_writers()
    {
        using var lease = await LeaseAsync("mesh", Write with { Experts = ["beta"] });
        Assert.Equal("beta", Assert.Single(lease.Pool.Writers(lease.Routing.Current)).Id.Value);
    }

    [Theory, InlineData("mesh", "encoder"), InlineData("beta", "beta")]
    public async Task Vectors_are_those_of_the_named_expert_else_of_an_encoder(string model, string embedder)
    {
        using var lease = await LeaseAsync(model, new(ModelUse.Embed));
        Assert.Equal(embedder, lease.Only?.Value);
        Assert.Equal(3f, Assert.Single(await lease.EmbedAsync([[1, 2, 3]], isRaw: false, default))[0]);
        Assert.Equal(0, lease.Pool.Queue.Running);
    }

    [Fact]
    public async Task A_lease_waits_for_a_model_that_is_being_loaded_unless_told_not_to()
    {
        var loaded = new TaskCompletionSource();
        _mesh.Hosts.Load = _ => loaded.Task;
        _mesh.Models.Unload("other");
        await _mesh.UntilAsync(() => _mesh.Row("other").State == ReplicaState.Inspected);
        _mesh.Residency.Preload(ExpertId.Parse("other"), evicts: false);
        await _mesh.Table.Settled;
        await Assert.ThrowsAsync<NotReadyException>(() => LeaseAsync("other", Write with { Waits = false }));
        using var lease = await LeaseAsync("other", Write);
        var waiting = lease.LoadAsync(1, 1, default).AsTask();
        Assert.False(waiting.IsCompleted);
        loaded.SetResult();
        await waiting;
        Assert.Equal("other", lease.Only?.Value);
    }

    [Theory]
    [InlineData("pair", "alpha beta"), InlineData("PAIR:latest", "alpha beta"), InlineData("two", "alpha beta")]
    [InlineData("gpt-4o", "alpha beta"), InlineData("mesh:latest", "alpha beta")]
    [InlineData("far", "other"), InlineData("llama3", "other"), InlineData("llama3:latest", "other"), InlineData("other:latest", "other"), InlineData("library/llama3", "other")]
    public async Task Ensembles_and_aliases_lead_to_their_experts(string model, string writers)
    {
        _mesh.Ensembles = [Ensemble("pair", "alpha", "beta") with { Aliases = ["two"] }, Ensemble("far", "other"), Ensemble("mesh") with { Aliases = ["gpt-4o"] }];
        _mesh.Aliases["other"] = ["llama3:latest"];
        await _mesh.ApplyAsync();

        using var lease = await LeaseAsync(model, Write);

        Assert.Equal(writers, string.Join(' ', lease.Pool.Writers(lease.Routing.Current).Select(peer => peer.Id)));
        Assert.Equal(["mesh", "pair", "far", "alpha", "beta", "encoder", "other"], _mesh.Models.List().Select(listed => listed.Name));
    }

    [Fact]
    public async Task Experts_of_two_families_cannot_answer_together()
    {
        _mesh.Ensembles = [Ensemble("mixed", "alpha", "other")];
        await _mesh.ApplyAsync();

        var ofCatalogue = await Assert.ThrowsAsync<ApiException>(() => LeaseAsync("mixed", Write));
        var ofRequest = await Assert.ThrowsAsync<ApiException>(() => LeaseAsync("mesh", Write with { Experts = ["alpha", "other"] }));

        Assert.All([ofCatalogue, ofRequest], error => Assert.EndsWith("'alpha' and 'other' are of different families.", error.Message));
        Assert.DoesNotContain(_mesh.Models.List(), listed => listed.Name == "mixed");
    }

    [Fact]
    public async Task An_ensemble_goes_on_without_a_member_that_is_quarantined()
    {
        _mesh.Ensembles = [Ensemble("pair", "alpha", "beta")];
        _mesh.Quarantined.Add("alpha");
        await _mesh.ApplyAsync();

        using var lease = await LeaseAsync("pair", Write);

        Assert.Equal("beta", Assert.Single(lease.Pool.Writers(lease.Routing.Current)).Id.Value);
        Assert.DoesNotContain(_mesh.Models.List(), listed => listed.Name == "alpha");
    }

    private static EnsembleSpec Ensemble(string name, params string[] experts) => new(name, [.. experts.Select(ExpertId.Parse)]);

    public Task InitializeAsync() => _mesh.ApplyAsync();

    public Task DisposeAsync() => _mesh.StopAsync();

    private Task<ModelLease> LeaseAsync(string model, ModelNeeds needs) => _mesh.Models.LeaseAsync(model, needs, default).AsTask();
}
