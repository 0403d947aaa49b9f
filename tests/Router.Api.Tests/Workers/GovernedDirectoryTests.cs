using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Testing;

namespace Router.Api.Tests.Workers;

/// <summary>What people govern lies over catalogue and registrations, and leaves nothing behind.</summary>
public sealed class GovernedDirectoryTests
{
    private static readonly ExpertSpec Extra = Spec("scripture");

    [Fact]
    public async Task Admitted_experts_come_and_removed_ones_go_and_undoing_brings_back_the_very_order()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code", "lexicon"));
        await host.HasPeersAsync("unix", "code", "lexicon");
        var kept = host.Family.Peers[2];
        await host.Directory.GovernAsync(new([Extra], [ExpertId.Parse("code")]), default);
        await host.HasPeersAsync("unix", "lexicon", "scripture");
        Assert.Null(worker.Experts.Find(ExpertId.Parse("code")));
        await host.Directory.GovernAsync(new([], []), default);
        await host.HasPeersAsync("unix", "code", "lexicon");
        Assert.Same(kept, host.Family.Peers[2]);   // nobody noticed
        Assert.Null(worker.Experts.Find(Extra.Id));
    }

    [Fact]
    public async Task An_admitted_specification_takes_the_place_of_the_catalogue_s_until_it_is_undone()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"));
        var other = Spec("unix") with { ContextLength = 128 };
        await host.Directory.GovernAsync(new([other], []), default);
        await host.HasPeersAsync("unix", "code");
        Assert.Equal(other, worker.Experts.Find(other.Id)!.Spec);
        await host.Directory.GovernAsync(new([], []), default);
        await host.HasPeersAsync("unix", "code");
        Assert.NotEqual(other, worker.Experts.Find(other.Id)!.Spec);
    }

    [Fact]
    public async Task Another_number_of_replicas_keeps_the_first_one_and_a_further_one_cannot_be_removed_or_replaced_by_its_name()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var other = await WorkerHost.StartAsync(new InstantLoader(), "--Mesh:Worker:Name=other");
        await using var host = await DirectoryHost.StartAsync(worker, "");
        host.Sidecar.Add(other);
        await host.Directory.RegisterAsync(Extra, default);
        await host.HasPeersAsync("scripture");
        var (kept, second) = (host.Family.Peers[0].Channel, ExpertId.Parse("scripture.2"));

        await host.Directory.RegisterAsync(Extra with { Replicas = 2 }, default);
        await host.ReachesAsync("scripture.2", ExpertState.Ready);
        Assert.NotNull(other.Experts.Find(second));
        Assert.Equal(2, host.Directory.SpecOf(Extra.Id)!.Replicas);
        Assert.Contains("lower its 'replicas'", (await Assert.ThrowsAsync<ApiException>(() => host.Directory.RemoveAsync(second, default))).Message);
        await Assert.ThrowsAsync<ApiException>(() => host.Directory.RegisterAsync(Extra with { Id = second }, default));

        await host.Directory.GovernAsync(new([], []) { Replicas = new Dictionary<ExpertId, int> { [Extra.Id] = 1 } }, default);
        Assert.Null(other.Experts.Find(second));
        Assert.Same(kept, host.Family.Peers.Single().Channel);
    }

    [Fact]
    public async Task What_was_registered_by_hand_is_kept_beneath_and_nothing_governed_is_stored()
    {
        var store = new MemoryStore();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"), store);
        await host.Directory.RegisterAsync(Spec("code"), default);
        await host.Directory.GovernAsync(new([Extra], [ExpertId.Parse("code")]), default);
        await host.HasPeersAsync("unix", "scripture");
        Assert.Equal([Spec("code")], store.Stored.Specs);
        Assert.Empty(store.Stored.Removed);
        await host.Directory.GovernAsync(new([], []), default);
        await host.HasPeersAsync("unix", "code");
    }

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = Checkout.Model(name) };

    private static string Models(params string[] names) => string.Join(';', names.Select(Checkout.Model));
}
