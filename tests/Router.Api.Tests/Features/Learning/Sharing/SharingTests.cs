using Mesh.Features;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Pooling;
using Mesh.Learning;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;
using Mesh.Testing;
using Mesh.Testing.Learning;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning.Sharing;

/// <summary>What a router gives to the pool, and what it takes from it.</summary>
public sealed class SharingTests
{
    private readonly GateStore _store = new();
    private long _version;

    [Fact]
    public async Task In_phase_3_the_other_members_count_and_an_expelled_one_leaves_no_trace()
    {
        await using var router = await StartAsync();
        await router.PreferAsync("alpha", rounds: 1);
        var alone = await router.SelectAsync();
        var (ours, honest, other) = (Liking("delta"), Liking("gamma"), Liking("beta"));
        var never = await WithAsync(3, new() { Pool = Put(("lab", honest)) });
        Assert.NotEqual(alone, never);

        var all = Put(("lab", honest), ("shop", other), (Pool.DefaultMember, ours));
        Assert.NotEqual(never, await WithAsync(3, new() { Pool = all }));
        Assert.Equal(never, await WithAsync(3, new() { Pool = all, Expelled = ["shop"] }));
        Assert.Equal(alone, await WithAsync(2, new() { Pool = all }));
        Assert.Equal([all + ".bin"], Directory.GetFiles(Path.Combine(router.Data, "pools")).Select(Path.GetFileName));
        Assert.Equal(alone, await WithAsync(3, null));

        async Task<(string, double)[]> WithAsync(int phase, LearningSettings? learning)
        {
            await router.Host.GovernAsync(Configurations.Of(++_version, new() { Phase = phase, Learning = learning }));
            await AppliedAsync(router);
            return await router.SelectAsync();
        }
    }

    [Fact]
    public async Task A_candidate_is_not_tried_and_the_version_not_applied_before_the_pool_is_here()
    {
        await using var router = await StartAsync();
        var (pool, routing) = (Put(("lab", Liking("gamma"))), router.Host.Sessions.Routing);
        _store.Away = true;
        await router.Host.GovernAsync(Configurations.Of(++_version, new() { Phase = 3 }, new(1, Configurations.Proposal, new() { Phase = 3, Learning = new() { Pool = pool } })));
        await Signals.UntilAsync(() => _store.Asked > 0);
        Assert.Equal((null, 0), (routing.Current.Candidate, routing.Applied));

        _store.Away = false;
        await AppliedAsync(router);
        Assert.NotEqual(0.25, (await router.AskAsync()).Weights[0].Weight);
        Assert.All(await router.SelectAsync(), control => Assert.Equal(0.25, control.Weight));
    }

    [Fact]
    public async Task It_gives_the_sums_of_the_lessons_that_count_under_its_members_name()
    {
        await using var router = await StartAsync("--Mesh:Learning:Member=lab");
        await router.PreferAsync("gamma", rounds: 6);
        var contributor = router.Host.Services.GetRequiredService<IContributor>();
        var (member, sums) = Assert.Single(contributor.Contribute(null)!.Members);
        Assert.Equal(("lab", 4), (member, sums.Experts.Count));
        Assert.Equal(Sums.Of(await router.ExportAsync()), sums);
        Assert.Equal(Sums.Empty, contributor.Contribute(new() { Ignored = [new(0, long.MaxValue)] })!.Total);
        Assert.Null(contributor.Contribute(new() { Method = LearningMethod.Off }));
    }

    [Fact]
    public async Task It_adds_noise_if_it_is_told_to()
    {
        await using var router = await StartAsync("--Mesh:Learning:Sharing:Noise=0.5");
        await router.PreferAsync("gamma", rounds: 6);
        var contributor = router.Host.Services.GetRequiredService<IContributor>();
        Assert.NotEqual(contributor.Contribute(null)!.Total, contributor.Contribute(null)!.Total);
    }

    [Fact]
    public async Task It_can_opt_out()
    {
        await using var router = await StartAsync("--Mesh:Learning:Sharing:Enabled=false");
        Assert.Null(router.Host.Services.GetRequiredService<IContributor>().Contribute(null));
    }

    [Fact]
    public async Task It_gives_nothing_before_it_has_read_its_feedback()
    {
        using var store = new TestStore { IsAway = true };
        await using var router = await LearningRouter.StartAsync(store);
        Assert.Equal(503, Assert.Throws<NodeRefusedException>(() => router.Host.Services.GetRequiredService<IContributor>().Contribute(null)).Status);
    }

    /// <summary>A member who likes one expert's answers to sums.</summary>
    private static Sums Liking(string expert) => new([new(expert, Contribution.Of(MemberLessons.Of(1)).Experts[MemberLessons.Counter])]);

    private string Put(params (string Member, Sums Sums)[] members) => _store.Put(PoolFormat.Write(members.Aggregate(Pool.Empty, (pool, m) => pool.With(m.Member, m.Sums))));

    private Task<LearningRouter> StartAsync(params string[] settings) =>
        LearningRouter.StartAsync(null, builder => builder.Services.AddSingleton<IArtifactSource>(_store), settings);

    private Task AppliedAsync(LearningRouter router) =>
        Signals.UntilAsync(() => router.Host.Sessions.Routing.Applied == _version);
}
