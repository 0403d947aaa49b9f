using Mesh.Contracts.Experts;
using Mesh.Ledger.Leases;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Workers;
using Microsoft.Extensions.Logging.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Workers;

/// <summary>What the registry makes of a folder that changes, with a worker that reads the files.</summary>
public sealed class LiveFolderTests : IAsyncLifetime, IDisposable
{
    private static readonly ExpertId Unix = ExpertId.Parse("unix");

    private readonly TemporaryFolder _folder = new();
    private readonly FakeNode _node = new();
    private readonly FakeLogger<CatalogueRules> _log = new();
    private WorkerHost _worker = null!;
    private DirectoryHost _host = null!;
    private CatalogueRules _rules = null!;

    public async Task InitializeAsync()
    {
        Copy("unix");
        _worker = await WorkerHost.StartAsync(null, $"--Mesh:ModelRoots={_folder.Path}");
        _host = await DirectoryHost.StartAsync(_worker, _folder.Path);
        _rules = new(_host.Directory, _node, _log);
        await _host.HasPeersAsync("unix");
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        await _worker.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_new_model_joins_and_a_removed_one_leaves_while_the_others_keep_their_streams()
    {
        var kept = _host.Family.Peers[0].Channel;
        Copy("code");
        await ApplyAsync();
        await _host.HasPeersAsync("code", "unix");
        File.Delete(Path.Combine(_folder.Path, "code.gguf"));
        await ApplyAsync();
        await _host.HasPeersAsync("unix");
        Assert.Same(kept, _host.Family.Peers[0].Channel);
        Assert.Null(_worker.Experts.Find(ExpertId.Parse("code")));
    }

    [Fact]
    public async Task A_file_that_is_cut_short_says_so_and_answers_once_it_is_whole()
    {
        var (path, whole) = (Path.Combine(_folder.Path, "slow.gguf"), await File.ReadAllBytesAsync(Checkout.Model("code")));
        foreach (var length in new[] { 0, 100, 5000, whole.Length - 1000 })
        {
            await File.WriteAllBytesAsync(path, whole[..length]);
            await ApplyAsync();
            await _host.Directory.FollowFilesAsync([ExpertId.Parse("slow")], default);
            Assert.Contains("cut short", (await _host.ReachesAsync("slow", ExpertState.Refused)).Reason);
        }
        await File.WriteAllBytesAsync(path, whole);
        await _host.Directory.FollowFilesAsync([ExpertId.Parse("slow")], default);
        await _host.ReachesAsync("slow", ExpertState.Ready);
    }

    [Fact]
    public async Task A_request_finds_out_that_a_loaded_model_was_replaced()
    {
        var before = _host.Status("unix").Model!.Weights!.Id;
        Assert.False(await _host.Directory.FollowFilesAsync([Unix], default));
        File.Move(Copy("code"), Path.Combine(_folder.Path, "unix.gguf"), overwrite: true);

        await _host.Directory.FollowFilesAsync([Unix], default);

        Assert.NotEqual(before, _host.Status("unix").Model?.Weights!.Id);
        Assert.NotEqual(before, (await _host.ReachesAsync("unix", ExpertState.Ready)).Model!.Weights!.Id);
    }

    [Fact]
    public async Task Where_experts_are_added_by_vote_a_new_file_is_only_announced_and_a_removed_one_stays_listed()
    {
        _node.Configuration = Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } };
        Copy("code");
        await ApplyAsync();
        File.Delete(Path.Combine(_folder.Path, "unix.gguf"));
        await ApplyAsync();

        Assert.Contains("does not exist", (await _host.ReachesAsync("unix", ExpertState.Refused)).Reason);
        Assert.Equal([Unix], _host.Directory.List().Select(expert => expert.Id));
        Assert.Contains("mesh propose admit-expert code --model", Assert.Single(_log.Collector.GetSnapshot()).Message);
    }

    [Fact]
    public async Task A_new_model_waits_for_the_end_of_a_halt_and_for_the_lease()
    {
        _node.Configuration = Configurations.Of(1);
        await _node.HaltAsync("halt", default);
        Copy("code");
        var change = ApplyAsync();
        _node.Lease = LeaseState.Lost;
        await _node.ResumeAsync("resume", default);
        Assert.Single(_host.Directory.List());

        _node.Lease = LeaseState.Held;
        await change.WaitAsync(TimeSpan.FromMinutes(1));
        await _host.HasPeersAsync("code", "unix");
    }

    private Task ApplyAsync() => _rules.ApplyAsync(ModelCatalog.ReadAgain(_folder.Path, _folder.Path), isStart: false, default);

    private string Copy(string model)
    {
        var path = Path.Combine(_folder.Path, $"{model}.gguf");
        File.Copy(Checkout.Model(model), path);
        return path;
    }
}
