using System.Security.Cryptography;
using Governance.Workflows.Pooling;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Client;
using Mesh.Governance.Http.Pooling;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;
using Mesh.Ledger.Artifacts;
using Mesh.Ledger.Log;
using Mesh.Testing.Learning;

namespace Governance.Workflows.Tests.Pooling;

public sealed class CollectorTests : IClassFixture<PoolingMesh>
{
    private static readonly string Round = new('a', 64);
    private readonly PoolingMesh _mesh;

    public CollectorTests(PoolingMesh mesh)
    {
        _mesh = mesh;
        foreach (var (name, router) in mesh.Nodes)
            router.Shares = Of(name[..1]);
    }

    [Fact]
    public async Task A_member_counts_once_and_any_of_its_routers_may_answer()
    {
        var (pool, leftOut) = await CollectAsync();
        Assert.Equal(["a", "b", "c", "d"], pool.Members.Keys);
        Assert.Empty(leftOut);
        _mesh.Nodes["a"].Shares = null;
        Assert.Equal(pool.Total, (await CollectAsync()).Pool.Total);
    }

    [Fact]
    public async Task Who_is_left_out_is_named_with_the_reason()
    {
        (_mesh.Nodes["b"].Shares, _mesh.Nodes["c"].Shares, _mesh.Nodes["d"].Shares) = (Of("a"), null, Pool.Empty.With("d", Sums.Empty));
        var away = _mesh.Configuration.Nodes[1] with { Name = "away", LearningMember = "e" };
        var (pool, leftOut) = await CollectAsync(
            _mesh.Configuration with { Nodes = [.. _mesh.Configuration.Nodes, away], Routing = new() { Learning = new() { Expelled = ["a"] } } });
        Assert.Empty(pool.Members);
        Assert.Equal(
            [new("a", "expelled"), new("b", "its router represents another member"), new("c", "it shares nothing"), new("d", "too little feedback"),
                new("e", "its router has no address")],
            leftOut);
    }

    [Fact]
    public async Task A_router_that_is_not_in_phase_3_shares_nothing_whatever_governance_thinks()
    {
        using var earlier = new PoolingMesh { Phase = 2 };
        await earlier.InitializeAsync();
        try
        {
            earlier.Nodes["b"].Shares = Of("b");
            Assert.Contains(new("b", "its router is not in phase 3"), (await earlier.Collector.CollectAsync(Round, earlier.Configuration, default)).LeftOut);
        }
        finally
        {
            await earlier.DisposeAsync();
        }
    }

    [Theory]
    [InlineData("b", "a", 0, 403)]
    [InlineData("governance", "b", 0, 400)]
    [InlineData("governance", "a", 3600, 400)]
    public async Task A_router_answers_nothing_but_a_new_request_of_governance_to_itself(string signer, string router, int age, int status) =>
        Assert.Equal(status, (await Assert.ThrowsAsync<NodeRefusedException>(() => AskAsync(signer, router, age))).Status);

    [Fact]
    public async Task An_answer_counts_for_its_router_its_round_and_its_bytes_alone()
    {
        var (answer, nodes) = (await AskAsync("governance", "a", 0), _mesh.Configuration.Nodes);
        Assert.Equal(Of("a").Total, answer.Verify(nodes[1].Name, nodes[1].SpeaksFor, Round, _mesh.Configuration));
        var other = PoolFormat.Write(Of("a", isFlipped: true));
        var forged = _mesh.Nodes["b"].Node.Sign(SignedAct.TextOf(new ContributionStatement("lab", "a", Round, Convert.ToHexStringLower(SHA256.HashData(other)))))!;
        Assert.Throws<InvalidDataException>(() => answer.Verify(nodes[2].Name, nodes[2].SpeaksFor, Round, _mesh.Configuration));
        Assert.Throws<InvalidDataException>(() => answer.Verify(nodes[1].Name, nodes[1].SpeaksFor, new('b', 64), _mesh.Configuration));
        Assert.Throws<InvalidDataException>(() => (answer with { Bytes = other }).Verify(nodes[1].Name, nodes[1].SpeaksFor, Round, _mesh.Configuration));
        Assert.Throws<InvalidDataException>(() => new SignedContribution(forged.ToString(), other).Verify(nodes[1].Name, nodes[1].SpeaksFor, Round, _mesh.Configuration));
    }

    [Fact]
    public async Task The_pool_that_is_stored_is_without_the_poisoner_and_the_summary_says_so()
    {
        _mesh.Nodes["c"].Shares = Of("c", isFlipped: true);
        var artifacts = new ArtifactStore(new MemoryLedgerStore());
        var collected = await artifacts.PutAsync(PoolFormat.Write((await CollectAsync()).Pool), _ => false, default);
        var result = await new TryPoolActivity(_mesh.Ledger, artifacts).RunAsync(null!, new(Round, collected, [new("e", "expelled"), new("f", "expelled")]));
        Assert.Equal(["a", "b", "d"], PoolFormat.Read((await artifacts.GetAsync(result.Pool!, default))!).Members.Keys);
        Assert.Matches(@"of 3 of 3 members\. Left out: c \(its sums for \w+ predict the others' feedback worse\); e, f \(expelled\)\. Took part: a, b, d\.$", result.Summary);
    }

    [Fact]
    public async Task A_pool_that_fails_its_trial_or_is_gone_is_not_proposed()
    {
        var artifacts = new ArtifactStore(new MemoryLedgerStore());
        var quarrel = await artifacts.PutAsync(PoolFormat.Write(Of("a").With("b", Of("b", isFlipped: true).Total)), _ => false, default);
        foreach (var collected in new[] { quarrel, await artifacts.PutAsync(PoolFormat.Write(Pool.Empty), _ => false, default), new string('0', 64) })
            Assert.Null((await new TryPoolActivity(_mesh.Ledger, artifacts).RunAsync(null!, new(Round, collected, []))).Pool);
    }

    private static Pool Of(string member, bool isFlipped = false) => Pool.Empty.With(member, Contribution.Of(MemberLessons.Of(member[0], isFlipped: isFlipped)));

    private Task<(Pool Pool, IReadOnlyList<Absence> LeftOut)> CollectAsync(MeshConfiguration? configuration = null) =>
        _mesh.Collector.CollectAsync(Round, configuration ?? _mesh.Configuration, default);

    private async Task<SignedContribution> AskAsync(string signer, string router, int age)
    {
        using var http = new HttpClient();
        var note = _mesh.Nodes[signer].Node.Sign(SignedAct.TextOf(new ContributionRequest("lab", signer, router, Round, DateTimeOffset.UtcNow.ToUnixTimeSeconds() - age)))!;
        return await new NodeClient(http, TimeSpan.FromMinutes(1), TimeProvider.System).ContributionAsync(_mesh.UrlOf("a"), note.ToString(), default);
    }
}
