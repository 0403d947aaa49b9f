using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Features.Governance.Canary;
using Mesh.Governance.Canaries;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Learning;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Labels;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Features.Governance;

public sealed class PairedQuestionsTests
{
    private const string Path = "/v1/chat/completions";

    [Fact]
    public async Task A_change_of_nothing_differs_by_nothing_and_each_question_counts_once()
    {
        await using var router = await RouterHost.StartToysAsync();
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())));
        foreach (var question in new[] { "Hi there", "What is 1 + 1?", "Hi there", "Why?" })
            await AskAsync(router, question);
        var pairs = await PairsAsync(router);
        Assert.Equal((3L, 3L), (pairs.Own.Count, pairs.Prompt.Count));
        Assert.Equal(0, pairs.Own.Squares + pairs.Prompt.Squares, 6);
        // The repeated answers are no sessions.
        Assert.Equal((4L, 0L), (router.Sessions.Meter.Read()!.Candidate.Sessions, router.Sessions.Meter.Read()!.Control.Sessions));
        Assert.Equal(3, router.Services.GetRequiredService<ICanaryReport>().Report()!["pairs"]!["own"]!["count"]!.GetValue<long>());
    }

    [Fact]
    public async Task A_change_and_its_reverse_differ_by_opposite_amounts()
    {
        await using var router = await RouterHost.StartToysAsync();
        RoutingSettings one = new() { Ensemble = new() { ["k"] = 1 } }, three = new() { Ensemble = new() { ["k"] = 3 } };
        await router.GovernAsync(Configurations.Of(1, three, new(1, Configurations.Proposal, one)));
        await AskAsync(router, "Hi there");
        var alone = (await PairsAsync(router)).Own.Mean;
        await router.GovernAsync(Configurations.Of(2, one, new(1, new('0', 64), three)));
        await AskAsync(router, "Hi there");
        // A mixture of experts that disagree is less sure than one of them.
        Assert.True(alone > 0, $"{alone}");
        Assert.Equal(-alone, (await PairsAsync(router)).Own.Mean, 4);
    }

    [Fact]
    public async Task A_question_of_the_control_never_reaches_an_expert_that_is_only_tried()
    {
        await using var router = await RouterHost.StartToysAsync();
        ExpertSpec delta = new() { Id = ExpertId.Parse("delta"), ModelPath = "delta.gguf" };
        await router.GovernAsync(Configurations.Of(1, null, new(1e-9, Configurations.Proposal, new() { Experts = new() { Admitted = [delta] } })));
        await router.AdmitsAsync(delta);
        await AskAsync(router, "Hi there");
        Assert.Equal((0L, 0), ((await PairsAsync(router)).Own.Count, router.Experts.Toys.Single(toy => toy.Expert == delta.Id).Steps));
    }

    [Fact]
    public async Task A_question_for_own_machines_is_repeated_on_own_machines_only()
    {
        var experts = new ScriptedWorkers();
        experts.PutToy("home", 2);
        experts.PutToy("pat", 1);
        experts.Join(new JoinedReplica("pat"));
        await using var router = await RouterHost.StartToysAsync(experts);
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())) with { Machines = router.Machines });
        await AskAsync(router, "A secret", new { own_machines = true });
        Assert.Equal((1L, 0), ((await PairsAsync(router)).Own.Count, experts.Toys[1].Steps));
        await AskAsync(router, "No matter");
        Assert.NotEqual(0, experts.Toys[1].Steps);
    }

    [Fact]
    public async Task Quarantined_text_that_was_allowed_once_is_not_repeated()
    {
        using var host = new LabelHost { Answer = "Fine." };
        await using var router = await host.StartAsync();
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())));
        host.Overrides["override/1"] = ValueHash.Of("Bad");
        await router.AskAsync(Path,
            new { mesh = new { @override = "override/1" }, messages = new[] { new { role = "user", content = "Bad", mesh = new { label = "quarantined" } } } });
        Assert.Equal(new(default, default), router.Sessions.Meter.Read()!.Pairs);
        await AskAsync(router, "Good");
        Assert.Equal(1, (await PairsAsync(router)).Own.Count);
    }

    /// <summary>Both sides would answer alike, and that would overrule the sessions.</summary>
    [Fact]
    public async Task A_change_of_learning_is_judged_by_sessions_alone()
    {
        await using var router = await RouterHost.StartToysAsync();
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new() { Learning = new() { Method = LearningMethod.Off } })));
        await AskAsync(router, "Hi there");
        Assert.Equal((1L, 0L), (router.Sessions.Meter.Read()!.Candidate.Sessions, (await PairsAsync(router)).Own.Count));
    }

    [Fact]
    public async Task A_conversation_with_an_image_is_not_repeated()
    {
        await using var router = await RouterHost.StartToysAsync();
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())));
        object[] messages = [new { content = new[] { new { type = "image_url", image_url = "AAAA" } } }, new { content = "Why?" }];
        await router.AskAsync(Path, new { model = "mesh", max_tokens = 8, ignore_eos = true, messages });
        Assert.Equal(0, (await PairsAsync(router)).Own.Count);
    }

    [Fact]
    public async Task A_question_with_a_memory_is_not_repeated()
    {
        await using var router = await RouterHost.StartToysAsync();
        await router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())));
        await router.Client.RememberAsync();
        await AskAsync(router, MemoryCalls.Question);
        Assert.Equal(0, (await PairsAsync(router)).Own.Count);
        await AskAsync(router, MemoryCalls.Question, new { memory = false });
        Assert.Equal(1, (await PairsAsync(router)).Own.Count);
    }

    [Fact]
    public void Only_so_many_questions_wait_and_only_so_many_are_taken_in_all()
    {
        var (counts, taken) = (new PairCounts("p"), PairCounts.MaxWaiting);
        Assert.Equal(taken, Enumerable.Range(0, 100).Count(i => counts.TryTake([i])));
        for (var i = 100; counts.Read().Waiting > 0; i++)
        {
            counts.End(new(-1, null), default);
            taken += counts.TryTake([i]) ? 1 : 0;
        }
        Assert.Equal(PairCounts.MaxQuestions, taken);
        Assert.Equal(new(default, default), counts.Read());
    }

    private static Task AskAsync(RouterHost router, string content, object? mesh = null) =>
        router.AskAsync(Path, new { model = "mesh", max_tokens = 8, ignore_eos = true, mesh, messages = new[] { new { role = "user", content } } });

    private static async Task<PairReport> PairsAsync(RouterHost router)
    {
        await Signals.UntilAsync(() => router.Sessions.Meter.Read()!.Pairs!.Waiting == 0, "no question waits");
        return router.Sessions.Meter.Read()!.Pairs!;
    }
}
