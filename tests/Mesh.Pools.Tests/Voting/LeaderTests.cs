using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests.Voting;

/// <summary>What is loaded and leased for <c>mesh</c>, on a virtual clock. Headers come in a random order.</summary>
public sealed class LeaderTests
{
    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;

    public LeaderTests()
    {
        _router = new(_time, spec => Cards.Of(spec.Id.Value), _time.Random);
        _router.Hosts.Latency = () => TimeSpan.FromMilliseconds(_time.Random.Next(10, 200));
        _router.Hosts.Add(SimulatedHosts.Worker("worker", 2000));
    }

    private string Loaded => string.Join(' ', _router.Table.Now.All.Where(row => row.State == ReplicaState.Ready).Select(row => row.Id));

    [Theory]
    [InlineData("a100 a1000 a300", "", "a1000")]
    [InlineData("a900 a1500", "", "a1500")]
    [InlineData("a100 a9000", "", "a100")]
    [InlineData("a100 b1000", "", "a100")]
    [InlineData("a100 b1000 c9000 b600", "a100 b1000 c9000 b600", "b1000 b600")]
    [InlineData("a100 b200 c1000", "b200 c1000", "a100")]
    [InlineData("a100 b200 c1000", "a100 b200", "b200")]
    public void Only_the_members_are_loaded_and_in_a_folder_the_strongest_that_fits_sets_the_family(string experts, string folder, string members) =>
        Run(experts, folder, async () =>
        {
            Assert.Equal(members, Loaded);
            using var lease = await LoadAsync();
            Assert.Equal((members, members, null), (WritersOf(lease), Loaded, lease.Fallback));
            Assert.Equal(members.Split(' '), _router.Models.ReportRoles().All.Where(one => one.IsMember).Select(one => one.Model));
        });

    [Fact]
    public void The_first_model_of_a_folder_still_embeds() => Run("a100 b1000", "a100 b1000", async () =>
    {
        using var lease = await _router.Models.LeaseAsync(null, new(ModelUse.Embed), default);
        Assert.Equal("a100", lease.Only?.Value);
    });

    [Fact]
    public void A_model_that_comes_into_the_folder_may_lead_but_does_not_change_the_family() => Run("a100", "a100", async () =>
    {
        await _router.Experts.SetCatalogueAsync(CatalogueOf("a100 b1500 a1000", "a100 b1500 a1000"), default);
        await SettleAsync();
        using var lease = await LoadAsync();
        Assert.Equal("a1000", WritersOf(lease));
    });

    [Theory, InlineData(true), InlineData(false)]
    public void A_leader_whose_load_fails_is_replaced(bool isDuringRequest) => Run("a100 a1000 a300", "", async () =>
    {
        _router.Models.Unload("a1000");
        await SettleAsync();
        _router.Hosts.Load = async id =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            _router.Hosts.Refuse(ExpertId.Parse("a1000"));
        };
        if (!isDuringRequest)
            (await LoadAsync()).Dispose();
        using var lease = await LoadAsync();
        Assert.Equal(("a300", new FallbackReport("a1000", "a300")), (WritersOf(lease), lease.Fallback));
    });

    [Theory, InlineData(2), InlineData(15)]
    public void A_leader_whose_worker_restarts_keeps_its_answer(int seconds) => Run("a100 a1000", "", async () =>
    {
        using var lease = await LoadAsync();
        _router.Hosts.Kill(_router.Hosts["worker"]);
        for (var tick = 0; tick < 240; tick++)
        {
            if (tick == 4 * seconds)
                _router.Hosts.Start(_router.Hosts["worker"]);
            await Task.Delay(TimeSpan.FromMilliseconds(250), _time);
            lease.Follow(ExpertFilter.All);
        }
        Assert.Equal("a1000", WritersOf(lease));
        if (seconds == 2)
            Assert.Equal(("a1000", null), (Loaded, lease.Fallback));
    });

    [Fact]
    public void A_weak_model_that_joins_gets_no_vote_in_a_running_answer() => Run("a1000", "", async () =>
    {
        using var lease = await LoadAsync();
        foreach (var spec in CatalogueOf("a100 a600", "").Experts)
            await _router.Experts.RegisterAsync(spec, default);
        await SettleAsync();
        Assert.Equal(("a1000 a100 a600", "a1000 a600"), (Loaded, WritersOf(lease)));
        Assert.Same(lease.Follow(ExpertFilter.All), lease.Follow(ExpertFilter.All));
    });

    [Fact]
    public void A_canary_that_removes_the_leader_tries_its_successor() => Run("a100 a1000", "", async () =>
    {
        using var lease = await LoadAsync();
        Assert.True(lease.Follow(new(null, Cards.Ids("a1000"))).Admits(ExpertId.Parse("a100")));
        await _router.UntilAsync(() => Loaded == "a100 a1000");
    });

    private static Catalogue CatalogueOf(string experts, string folder) =>
        SimulatedRouter.CatalogueOf(Cards.Ids(experts).Select(id => new ExpertSpec { Id = id, ModelPath = $"/{id}" })) with { Folders = [Cards.Ids(folder)] };

    private static string WritersOf(ModelLease lease) => string.Join(' ', lease.Follow(ExpertFilter.All).WritersOf(lease.Pool.Experts).Select(peer => peer.Id));

    private Task SettleAsync() => Task.Delay(TimeSpan.FromMinutes(1), _time);

    private async Task<ModelLease> LoadAsync()
    {
        var lease = await _router.Models.LeaseAsync(null, new(ModelUse.Write), default);
        await lease.LoadAsync(1, 1, default);
        return lease;
    }

    private void Run(string experts, string folder, Func<Task> test) => _time.Run(async () =>
    {
        await _router.StartAsync(CatalogueOf(experts, folder));
        await SettleAsync();
        await test();
        await _router.StopAsync();
    });
}
