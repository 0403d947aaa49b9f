using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Mesh.Testing;

namespace Router.Api.Tests.Workers;

public sealed class ExpertDirectoryTests
{
    private static string Models(params string[] names) => string.Join(';', names.Select(Checkout.Model));

    [Theory, InlineData(TransportKind.Direct), InlineData(TransportKind.Actor)]
    public async Task The_experts_of_the_catalogue_become_ready_in_its_order_and_answer(TransportKind transport)
    {
        await using var worker = await WorkerHost.StartAsync();
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"), transport: transport);
        await host.HasPeersAsync("unix", "code");
        Assert.Equal(Checkout.Model("unix"), host.Family.Leader!.Model!.ModelPath);
        Assert.Equal(host.Family.Peers[1].Card.TokenizerFingerprint, host.Family.Leader.Model.TokenizerFingerprint);
        var reply = await host.StepAsync("code");
        Assert.Equal((StepStatus.Ok, 1), (reply.Status, reply.DistributionCount));
    }

    [Fact]
    public async Task What_an_expert_says_of_its_speed_is_that_of_now()
    {
        var loader = new InstantLoader { Speed = new(200, 900, 2) };
        await using var worker = await WorkerHost.StartAsync(loader);
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"));
        await host.HasPeersAsync("unix");
        Assert.Equal((200f, 900f), (host.Family.Peers[0].Card.TokensPerSecond, host.Family.Peers[0].Card.PromptTokensPerSecond));
        var status = await host.ReachesAsync("unix", ExpertState.Ready);
        Assert.Equal((1f, loader.Speed), (status.Model!.TokensPerSecond, status.Speed));
        var view = global::Mesh.Features.Status.ModelView.Of(status.Model, status.Speed);
        Assert.Equal((200f, 900f, 2), (view.TokensPerSecond, view.PromptTokensPerSecond, view.Threads));
    }

    [Fact]
    public async Task A_missing_file_is_refused_with_the_reason_and_the_others_are_ready()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("nobody", "code"));
        await host.HasPeersAsync("code");
        Assert.Contains("does not exist", (await host.ReachesAsync("nobody", ExpertState.Refused)).Reason);
    }

    [Fact]
    public async Task A_registered_expert_is_there_after_a_restart_and_a_removed_one_is_not()
    {
        var store = new MemoryStore();
        var loading = new TaskCompletionSource();   // else it may be ready before its registration returns
        await using var worker = await WorkerHost.StartAsync(new InstantLoader { LoadGate = id => id.Value == "code" ? loading.Task : Task.CompletedTask });
        await using (var host = await DirectoryHost.StartAsync(worker, Models("unix"), store))
        {
            // Its header may be read already, while its load has not begun.
            var registered = await host.Directory.RegisterAsync(WorkerHost.Spec("code"), default);
            Assert.True(registered.State is ExpertState.Loading or ExpertState.Unloaded, $"{registered}");
            await host.Directory.UntilAsync(() => host.Directory.Find(registered.Id)?.State == ExpertState.Loading);
            loading.SetResult();
            await host.Directory.RegisterAsync(WorkerHost.Spec("lexicon"), default);
            await host.HasPeersAsync("unix", "code", "lexicon");
            Assert.True(await host.Directory.RemoveAsync(ExpertId.Parse("code"), default));
            Assert.False(await host.Directory.RemoveAsync(ExpertId.Parse("code"), default));
            await host.HasPeersAsync("unix", "lexicon");
            Assert.Null(worker.Experts.Find(ExpertId.Parse("code")));
        }
        await using var restarted = await DirectoryHost.StartAsync(worker, Models("unix"), store);
        await restarted.HasPeersAsync("unix", "lexicon");
    }

    [Fact]
    public async Task An_expert_of_the_catalogue_that_was_removed_stays_so_until_it_is_registered_again()
    {
        var store = new MemoryStore();
        var loader = new InstantLoader();
        await using var worker = await WorkerHost.StartAsync(loader);
        await using (var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store))
        {
            await host.HasPeersAsync("unix", "code");
            Assert.True(await host.Directory.RemoveAsync(ExpertId.Parse("code"), default));
        }
        // It is not even loaded by the router that starts next.
        loader.LoadGate = id => id.Value == "code" ? throw new InvalidOperationException("loaded") : Task.CompletedTask;
        await using (var restarted = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store))
        {
            await restarted.HasPeersAsync("unix");
            Assert.Equal("unix", Assert.Single(restarted.Directory.List()).Id.Value);
            Assert.Null(worker.Experts.Find(ExpertId.Parse("code")));
            loader.LoadGate = _ => Task.CompletedTask;
            await restarted.Directory.RegisterAsync(WorkerHost.Spec("code"), default);
            await restarted.HasPeersAsync("unix", "code");
        }
        await using var again = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store);
        await again.HasPeersAsync("unix", "code");
    }

    [Fact]
    public async Task A_removal_is_recalled_as_soon_as_the_store_is_back()
    {
        var store = new MemoryStore();
        await store.ChangeAsync(stored => stored.Without(ExpertId.Parse("code")), default);
        store.Away = true;
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store);
        await host.HasPeersAsync("unix", "code");
        store.Away = false;
        await host.HasPeersAsync("unix");
    }

    [Fact]
    public async Task The_same_registration_again_changes_nothing()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"));
        await host.HasPeersAsync("unix");
        var peers = host.Family.Peers;
        var spec = new ExpertSpec { Id = ExpertId.Parse("unix"), ModelPath = Checkout.Model("unix") };
        Assert.Equal(ExpertState.Ready, (await host.Directory.RegisterAsync(spec, default)).State);
        Assert.True(peers == host.Family.Peers);
        await host.Directory.RegisterAsync(spec with { Description = "another" }, default);
        await host.Family.WaitForChangeAsync(peers, default).WaitAsync(TimeSpan.FromMinutes(1));
        await host.HasPeersAsync("unix");
    }

    [Fact]
    public async Task A_refused_expert_is_tried_again_when_it_is_registered_again()
    {
        var path = Path.Combine(Directory.CreateTempSubdirectory("mesh-registry-").FullName, "late.gguf");
        await using var worker = await WorkerHost.StartAsync(new InstantLoader(), $"--Mesh:ModelRoots={Path.GetDirectoryName(path)}");
        await using var host = await DirectoryHost.StartAsync(worker, "");
        var spec = new ExpertSpec { Id = ExpertId.Parse("late"), ModelPath = path };
        await host.Directory.RegisterAsync(spec, default);
        await host.ReachesAsync("late", ExpertState.Refused);
        await File.WriteAllTextAsync(path, "here now");
        await host.Directory.RegisterAsync(spec, default);
        await host.HasPeersAsync("late");
        Directory.Delete(Path.GetDirectoryName(path)!, recursive: true);
    }

    [Fact]
    public async Task An_expert_that_is_offline_stays_loaded_is_no_peer_and_stays_so_over_a_restart()
    {
        var store = new MemoryStore();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        var unix = ExpertId.Parse("unix");
        await using (var host = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store))
        {
            await host.HasPeersAsync("unix", "code");
            await host.ReachesAsync("unix", ExpertState.Ready);   // it can be a peer a moment before its status says so
            Assert.True(await host.Directory.SetOfflineAsync(unix, true, default));
            await host.HasPeersAsync("code");
            Assert.True(host.Directory.IsOffline(unix));
            Assert.Equal(ExpertState.Ready, host.Status("unix").State);
        }
        await using var restarted = await DirectoryHost.StartAsync(worker, Models("unix", "code"), store);
        await restarted.ReachesAsync("unix", ExpertState.Ready);
        await restarted.HasPeersAsync("code");
        Assert.True(await restarted.Directory.SetOfflineAsync(unix, false, default));
        await restarted.HasPeersAsync("unix", "code");
        Assert.False(await restarted.Directory.SetOfflineAsync(ExpertId.Parse("nobody"), true, default));
    }

    [Fact]
    public async Task Without_its_store_the_catalogue_runs_and_nothing_is_registered_that_would_be_forgotten()
    {
        var store = new MemoryStore { Away = true };
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, Models("unix"), store);
        await host.HasPeersAsync("unix");
        await Assert.ThrowsAsync<SpecStoreException>(() => host.Directory.RegisterAsync(WorkerHost.Spec("code"), default));
        Assert.Single(host.Directory.List());
    }
}
