using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Workers;

/// <summary>Whose tokenizer is the mesh's, and who may answer beside it.</summary>
public sealed class TokenizerRulesTests
{
    private static string Models(params string[] names) => string.Join(';', names.Select(Checkout.Model));

    [Fact]
    public async Task An_expert_with_another_tokenizer_is_refused_with_the_reason_and_the_mesh_runs_on()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value == "code" ? "ffff" : "aaaa" });
        await using var host = await RegistryHost.StartAsync(worker, Models("unix", "code", "lexicon"));
        var refused = await host.ReachesAsync("code", ExpertState.Refused);
        Assert.Equal("Its tokenizer (ffff) does not match the mesh's (aaaa, of expert 'unix').", refused.Reason);
        await host.HasPeersAsync("unix", "lexicon");
        // Nothing of it is kept. Its worker is told after the refusal shows.
        await Eventually.HoldsAsync(() => worker.Experts.Find(refused.Id) is null, "its worker has let it go");
    }

    [Fact]
    public async Task Experts_that_differ_in_special_tokens_only_answer_together_and_a_gate_for_the_mesh_s_tokenizer_is_for_all()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value, OrdinaryTokens = "words" });
        await using var host = await RegistryHost.StartAsync(worker, Models("unix", "code"));
        await host.HasPeersAsync("unix", "code");
        Assert.Equal(["unix", "code"], host.Registry.Peers.Select(p => p.Card.TokenizerFingerprint));
        Assert.All(host.Registry.Peers, p => Assert.Equal("unix", p.Tokenizer));
    }

    [Fact]
    public async Task An_encoder_is_admitted_with_its_own_tokenizer_and_does_not_set_the_mesh_s()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value, IsEncoder = id => id.Value == "unix" });
        await using var host = await RegistryHost.StartAsync(worker, Models("unix", "code"));
        await host.HasPeersAsync("unix", "code");
        Assert.Equal("code", host.Registry.TokenizerFingerprint);
        Assert.Equal([false, true], host.Registry.Peers.Select(p => p.Writes));
    }

    [Fact]
    public async Task The_first_of_the_catalogue_sets_the_tokenizer_even_when_it_is_ready_last()
    {
        var first = new TaskCompletionSource();
        var loader = new InstantLoader { Tokenizer = id => id.Value, LoadGate = id => id.Value == "unix" ? first.Task : Task.CompletedTask };
        await using var worker = await WorkerHost.StartAsync(loader);
        await using var host = await RegistryHost.StartAsync(worker, Models("unix", "code"));
        first.SetResult();
        await host.ReachesAsync("code", ExpertState.Refused);
        Assert.Equal("unix", host.Registry.TokenizerFingerprint);
    }

    [Fact]
    public async Task A_first_expert_that_never_comes_is_waited_for_no_longer_than_the_grace()
    {
        var never = new TaskCompletionSource();
        var loader = new InstantLoader { LoadGate = id => id.Value == "unix" ? never.Task : Task.CompletedTask };
        await using var worker = await WorkerHost.StartAsync(loader);
        // Loads are one after the other, so the one that hangs is registered first but loaded second.
        await worker.LoadAsync(new() { Id = ExpertId.Parse("code"), ModelPath = Checkout.Model("code") });
        await using var host = await RegistryHost.StartAsync(worker, Models("unix", "code"), grace: TimeSpan.FromMilliseconds(100));
        await host.HasPeersAsync("code");
    }
}
