using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Workers;

/// <summary>Which family an expert is of, and which family is the default one.</summary>
public sealed class ExpertFamiliesTests
{
    private static string Models(params string[] names) => string.Join(';', names.Select(Checkout.Model));

    [Fact]
    public async Task An_expert_with_another_tokenizer_gets_a_family_of_its_own_and_is_loaded_when_it_is_asked_for()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value == "code" ? "ffff" : "aaaa" });
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code", "lexicon"));
        await host.HasPeersAsync("unix", "lexicon");
        var code = await host.ReachesAsync("code", ExpertState.Unloaded);

        using var hold = host.Residency.Hold([code.Id], 1, null);
        await host.ReachesAsync("code", ExpertState.Ready);

        Assert.Equal(["aaaa", "ffff"], host.Families.All.Select(family => family.Key));
        Assert.Equal(code.Id, Assert.Single(host.Families.Of(code.Id)!.Peers).Id);
        await host.HasPeersAsync("unix", "lexicon");
    }

    [Fact]
    public async Task Experts_that_differ_in_special_tokens_only_answer_together_and_a_gate_for_the_common_tokenizer_is_for_all()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value, Family = "words" });
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"));

        await host.HasPeersAsync("unix", "code");

        Assert.Equal(["unix", "code"], host.Family.Peers.Select(p => p.Card.TokenizerFingerprint));
        await Signals.UntilAsync(() => host.Family.Peers.All(p => p.Tokenizer == "unix"), "both are asked with the first one's tokenizer");
    }

    [Fact]
    public async Task An_encoder_is_loaded_at_the_start_and_does_not_set_the_default_family()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value, IsEncoder = id => id.Value == "unix" });
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"));

        await host.HasPeersAsync("code");
        await host.ReachesAsync("unix", ExpertState.Ready);

        Assert.Equal(["code", "unix"], host.Families.All.Select(family => family.Key));
    }

    [Fact]
    public async Task The_first_of_the_catalogue_sets_the_default_family_even_when_another_is_loaded_before_it()
    {
        var first = new TaskCompletionSource();
        var loader = new InstantLoader { Tokenizer = id => id.Value, LoadGate = id => id.Value == "unix" ? first.Task : Task.CompletedTask };
        await using var worker = await WorkerHost.StartAsync(loader);
        await worker.LoadAsync(new() { Id = ExpertId.Parse("code"), ModelPath = Checkout.Model("code") });
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"));

        await host.ReachesAsync("code", ExpertState.Ready);
        Assert.Empty(host.Family.Peers);
        first.SetResult();

        await host.HasPeersAsync("unix");
    }

    [Fact]
    public async Task When_the_first_is_removed_the_next_one_sets_the_default_family()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { Tokenizer = id => id.Value });
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"));
        await host.HasPeersAsync("unix");

        await host.Directory.RemoveAsync(ExpertId.Parse("unix"), default);

        await host.HasPeersAsync("code");
    }

    [Fact]
    public async Task An_expert_that_has_run_before_is_tried_again_after_a_failed_load()
    {
        var loader = new InstantLoader();
        await using var worker = await WorkerHost.StartAsync(loader);
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"));
        var unix = await host.ReachesAsync("unix", ExpertState.Ready);
        host.Residency.Unload([unix.Id]);
        await host.HasPeersAsync();

        loader.LoadGate = _ => throw new IOException("The disk is away.");
        using var hold = host.Residency.Hold([unix.Id], 1, null);
        await host.ReachesAsync("unix", ExpertState.Refused);
        loader.LoadGate = _ => Task.CompletedTask;

        await host.ReachesAsync("unix", ExpertState.Ready);
    }

    [Fact]
    public async Task An_expert_that_is_registered_is_loaded_even_if_another_has_to_make_room()
    {
        await using var worker = await WorkerHost.StartAsync(
            new InstantLoader { Tokenizer = id => id.Value, MemoryBytes = _ => 60 << 20 }, $"--Mesh:Worker:MemoryBudget={100 << 20}");
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"));
        await host.HasPeersAsync("unix");

        await host.Directory.RegisterAsync(WorkerHost.Spec("code"), default);

        await host.ReachesAsync("code", ExpertState.Ready);
        Assert.Equal(ExpertState.Unloaded, host.Status("unix").State);
        await host.Directory.RegisterAsync(WorkerHost.Spec("code") with { Description = "replaced" }, default);
        await host.ReachesAsync("code", ExpertState.Ready);
    }
}
