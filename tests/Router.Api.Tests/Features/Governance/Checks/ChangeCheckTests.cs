using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Gating;
using Mesh.Features;
using Mesh.Features.Governance.Checks;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Signing;
using Mesh.Pools;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Features.Governance.Checks;

/// <summary>Who is asked under a change. What real models then answer is in <see cref="UpdateCheckTests"/> and the walk of the checks.</summary>
public sealed class ChangeCheckTests : ICheckSource
{
    private static readonly ExpertId Alpha = ExpertId.Parse("alpha"), Beta = ExpertId.Parse("beta");
    private static readonly Dictionary<string, GateModel> NoGates = [];

    private bool _isGovernanceAway;

    Task<IReadOnlyList<QuestionSet>> ICheckSource.ReadAsync(CancellationToken cancellationToken) =>
        _isGovernanceAway ? throw new ArtifactUnavailableException("Governance is away.") : Task.FromResult<IReadOnlyList<QuestionSet>>([]);

    [Fact]
    public async Task Proposed_voters_answer_for_a_check_and_for_no_user()
    {
        await using var router = await StartAsync();
        var runner = router.Services.GetRequiredService<CheckRunner>();
        await router.GovernAsync(Configurations.Of(2).WithVoters([Alpha]));
        Assert.Equal([Beta], MembersOf(runner.ModelsOf(new("mesh", Configurations.Of(3).WithVoters([Beta]), NoGates))));
        Assert.Equal(4, MembersOf(runner.ModelsOf(new("mesh", Configurations.Of(3), NoGates))).Length);
    }

    [Fact]
    public async Task An_expert_on_trial_meets_no_user_and_no_other_check_and_is_gone_afterwards()
    {
        await using var router = await StartAsync();
        // With another specification, the version that brings delta back would replace the one on trial.
        var delta = router.Directory.SpecOf(ExpertId.Parse("delta"))!;
        await router.GovernAsync(Configurations.Of(2, new() { Experts = new() { Removed = [delta.Id] } }));
        await router.Directory.UntilAsync(() => router.Directory.Find(delta.Id) is null, "delta is removed");
        var (runner, admitted) = (router.Services.GetRequiredService<CheckRunner>(), Configurations.Of(3));
        var earlier = runner.ModelsOf(new("mesh", admitted, NoGates));
        await router.Services.GetRequiredService<TrialExperts>().WithAsync(delta, async () =>
        {
            // A version that comes meanwhile does not show it either.
            await router.GovernAsync(Configurations.Of(3, new() { Experts = new() { Removed = [Beta] } }));
            var own = runner.ModelsOf(new("mesh", admitted, NoGates) { OnTrial = delta.Id });
            Assert.Contains(delta.Id, MembersOf(own));
            Assert.DoesNotContain(delta.Id, MembersOf(earlier));
            using (var lease = await own.LeaseAsync("delta", new(ModelUse.Write), default))
                await lease.LoadAsync(0, 0, default);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await AskAsync(router, "delta", new { }));
            Assert.Equal(HttpStatusCode.OK, await AskAsync(router, "mesh", new { k = 4 }));
            Assert.Equal(HttpStatusCode.OK, await AskAsync(router, "mesh", new { k = 4, gate = "uniform" }));
            Assert.Equal(0, router.Experts.Toys.Single(toy => toy.Expert == delta.Id).Steps);
            Assert.DoesNotContain("delta", await router.Client.GetStringAsync("/v1/models"));
            Assert.DoesNotContain("delta", await router.Client.GetStringAsync("/mesh/experts"));
            await router.GovernAsync(Configurations.Of(4, new() { Experts = new() { Removed = [delta.Id] } }));
        }, _ => { }, default);
        await router.Directory.UntilAsync(() => router.Directory.Find(delta.Id) is null, "delta is gone");
    }

    [Fact]
    public async Task Without_the_members_checks_nothing_passes()
    {
        await using var router = await StartAsync();
        _isGovernanceAway = true;
        var report = await RunAsync(router, new SetVoters([Alpha]));
        Assert.Equal((CheckStatus.Unavailable, "It could not be checked. Governance is away."), (report.Status, report.Summary));
    }

    [Fact]
    public async Task What_names_no_model_of_the_mesh_is_skipped_with_the_reason()
    {
        await using var router = await StartAsync();
        Assert.EndsWith("no ensemble 'none'.", (await RunAsync(router, new SetVoters([Alpha]) { Ensemble = "none" })).Summary);
        Assert.EndsWith("no model 'none'.", (await RunAsync(router, new TuneModels([new(ExpertId.Parse("none")) { ContextLength = 64 }]))).Summary);
    }

    [Fact]
    public async Task A_halt_ends_a_check_without_a_result()
    {
        await using var router = await StartAsync();
        await router.Node.HaltAsync("halt", default);
        Assert.Equal(ApiErrors.MeshHalted, (await Assert.ThrowsAnyAsync<ApiException>(() => RunAsync(router, new SetVoters([Alpha])))).Code);
    }

    [Fact]
    public async Task Only_a_fresh_request_of_governance_starts_a_check()
    {
        await using var router = await StartAsync();
        using SigningKey governance = SigningKey.Create("governance"), other = SigningKey.Create("governance");
        await router.GovernAsync(Configurations.Of(2) with { Nodes = [new("governance", governance.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Governance)] });
        var request = new CheckRequest("test", "governance", new SetVoters([Alpha]), 3, DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        Assert.Equal(HttpStatusCode.Forbidden, (await PostAsync(request, other)).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await PostAsync(request with { Created = request.Created - 3600 }, governance)).Status);
        Assert.Contains("does not run version 3 yet", (await PostAsync(request, governance)).Body);

        async Task<(HttpStatusCode Status, string Body)> PostAsync(CheckRequest act, SigningKey key)
        {
            using var response = await router.Client.PostAsync(CheckRequest.Path, new StringContent(SignedAct.Sign(act, key).Note.ToString()));
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    private static ExpertId[] MembersOf(ModelDirectory models) => [.. models.Describe(models.Find("mesh")).Members.Select(member => member.Id)];

    private static async Task<HttpStatusCode> AskAsync(RouterHost router, string model, object mesh)
    {
        using var response = await router.Client.PostAsJsonAsync("/v1/completions", new { model, prompt = "Hi there", max_tokens = 4, mesh });
        return response.StatusCode;
    }

    private static Task<CheckReport> RunAsync(RouterHost router, Operation operation) =>
        router.Services.GetRequiredService<ChangeCheck>().RunAsync(new(operation, router.Node.Configuration!, After(router, operation)), _ => { }, default);

    /// <summary>The tests' configurations have no members, so the rules would refuse every change to them.</summary>
    private static MeshConfiguration After(RouterHost router, Operation operation) => operation switch
    {
        TuneModels tuned => router.Node.Configuration!.WithModels(tuned.Models, router.Node.Configuration.EnsembleVoters),
        _ => router.Node.Configuration!.WithVoters(((SetVoters)operation).Experts),
    };

    private async Task<RouterHost> StartAsync()
    {
        var router = await RouterHost.StartToysAsync(builder => builder.Services.AddSingleton<ICheckSource>(this));
        await router.GovernAsync(Configurations.Of(1));
        return router;
    }
}
