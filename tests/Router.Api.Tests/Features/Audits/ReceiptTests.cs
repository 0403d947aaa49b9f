using Mesh.Contracts.Labels;
using Mesh.Contracts.Steps;
using Mesh.Governance.Acts;

namespace Router.Api.Tests.Features.Audits;

[Trait("Suite", "Full")]
public sealed class ReceiptTests
{
    [Fact]
    public async Task A_receipt_names_the_replica_that_computed_and_its_model_once_a_machine_has_joined()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        Assert.Null((await mesh.ReceiptAsync("code")).Machines);
        await mesh.JoinAsync("sam");
        mesh.OtherBuild = "sam";
        var receipt = await mesh.ReceiptAsync("sam");
        Assert.Equal([("sam", "sam", "code", true, 10_000)], receipt.Machines!.Select(Facts));
        Assert.Equal(("code", 10_000, ValueHash.Of("another build")), receipt.Experts.Select(part => (part.Expert.Value, part.Share, part.Model)).Single());
    }

    [Fact]
    public async Task After_a_failover_it_names_both_machines()
    {
        var steps = 0;
        await using var mesh = await ReplicatedMesh.StartAsync(new FalseLoader(lie: FailOnce));
        await mesh.JoinAsync("pi", new FalseLoader(lie: FailOnce), isOwn: true);
        var receipt = await mesh.ReceiptAsync("code");
        Assert.Equal([("home", "code", "code", false, true), ("pi", "pi", "code", false, true)],
            receipt.Machines!.Select(m => (m.Machine, m.Replica.Value, m.Expert.Value, m.Untrusted, m.Share > 0)).Order());
        Assert.Equal(10_000, receipt.Machines!.Sum(m => m.Share));
        Assert.NotNull(Assert.Single(receipt.Experts).Model);

        void FailOnce(StepReply reply)
        {
            if (Interlocked.Increment(ref steps) == 3)
                reply.Reset(reply.Session, reply.Turn, StepStatus.Failed);
        }
    }

    [Fact]
    public async Task Samples_of_a_consensus_use_every_replica_and_the_receipt_names_them_all()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("pi", isOwn: true);
        // From the second time on, a replica has the prompt in its cache.
        for (var i = 0; i < 3; i++)
        {
            var prompt = string.Concat(Enumerable.Repeat("x = x + 1\n", 12));
            var receipt = await mesh.ReceiptAsync(new { model = "code", prompt, max_tokens = 4, mesh = new { receipt = true, consensus = 2, escalate = "code" } });
            Assert.Equal([0, 10_000], receipt.Machines!.Select(machine => machine.Share).Order());
        }
    }

    [Fact]
    public async Task It_names_the_machines_that_only_scored_the_prompt()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("sam", model: "unix");
        var receipt = await mesh.ReceiptAsync(new { prompt = "ls -l", echo = true, logprobs = 0, max_tokens = 0, mesh = new { receipt = true, mix = "arithmetic" } });
        Assert.Equal([("sam", "sam", "sam", true, 0), ("home", "code", "code", false, 0)], receipt.Machines!.Select(Facts));
    }

    private static (string?, string, string, bool, int) Facts(AnswerMachine one) => (one.Machine, one.Replica.Value, one.Expert.Value, one.Untrusted, one.Share);
}
