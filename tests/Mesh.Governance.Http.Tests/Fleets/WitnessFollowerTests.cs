using System.Net;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using static Mesh.Governance.Http.Tests.NodeHost;
using static Mesh.Governance.Http.Tests.TestMesh;

namespace Mesh.Governance.Http.Tests.Fleets;

public sealed class WitnessFollowerTests
{
    [Fact]
    public async Task Replicas_share_a_folder_sign_as_their_fleet_and_leave_nothing_behind()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab.SendHeadAsync();
        var before = Directory.GetFileSystemEntries(lab.Data.Path, "*", SearchOption.AllDirectories);
        var (one, two) = (await lab.JoinAsync("pod-1"), await lab.JoinAsync("pod-2"));
        Assert.Equal(("pod-1", "pod-2", "routers"), (one.Node.Name, two.Node.Name, one.Node.Fleet!.Name));
        Assert.True(one.Node.MaySpeak && one.Node.Sign("a\n")!.IsSignedBy(FleetLab.First.Verifier));
        Assert.Equal(HttpStatusCode.NotFound, (await one.Plain.PostAsync(new Uri(one.Url, "chorus/add-checkpoint"), null, Soon)).StatusCode);
        Assert.Equal(before, Directory.GetFileSystemEntries(lab.Data.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Two_of_three_witnesses_are_enough_and_a_head_gives_the_lease()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab.StopAsync("w1");
        var replica = (await lab.JoinAsync()).Node;
        Assert.Equal((true, false, LeaseState.Lost), (replica.MaySpeak, replica.MayChange, replica.Lease));
        // On a busy machine, a head may be too old for a lease when it arrives.
        for (var (head, soon) = (default(string), Soon); !replica.MayChange; head = await replica.WaitForHeadAsync(head, soon))
            await lab.SendHeadAsync();
    }

    [Fact]
    public async Task One_witness_is_not_enough_even_under_two_names()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab.VoteAsync(c => c);
        var replica = await lab.StartReplicaAsync(urls: $"w1={lab["w1"].Url};w2={lab["w1"].Url}");
        await lab.SendHeadAsync();
        await replica.Node.WaitForHeadAsync(null, Soon);
        Assert.False(replica.Node.MaySpeak);
        Assert.Contains("majority", replica.Node.Refusal);
    }

    [Fact]
    public async Task A_replica_catches_up_when_no_witness_of_the_genesis_is_left()
    {
        await using var lab = await FleetLab.StartAsync();
        var receipts = new List<ConfigurationReceipt>();
        string[] next = ["w4", "w5", "w6"];
        foreach (var name in next)
        {
            receipts.Add(await lab.VoteAsync(c => c with { Nodes = [.. c.Nodes, lab.Witness(name)] }));
            receipts.Add(await lab.VoteAsync(c => c with { Nodes = [.. c.Nodes.Skip(1)] }));
        }
        await lab.StopAsync("w1", "w2", "w3");
        foreach (var name in next)
        {
            await lab.StartWitnessAsync(name);
            // As governance does: first what the node needs, and then what it cannot prove.
            long? proves = null;
            foreach (var receipt in receipts)
                proves = (await lab[name].Client.ConfigureAsync(lab[name].Url, receipt, Soon)).Proves;
            foreach (var receipt in receipts.Skip((int)proves!.Value - 1))
                await lab[name].Client.ConfigureAsync(lab[name].Url, receipt, Soon);
        }
        for (var i = 0; i < 5; i++)
            await lab.VoteAsync(c => c);
        await lab.StopAsync(next);
        await lab.StartWitnessAsync("w5");
        await lab.StartWitnessAsync("w6");
        Assert.Equal(12, (await lab.JoinAsync()).Node.Configuration!.Version);
    }

    [Fact]
    public async Task A_halt_at_one_witness_ends_streams_and_a_resume_lets_them_begin_again()
    {
        await using var lab = await FleetLab.StartAsync();
        var replica = (await lab.JoinAsync()).Node;
        var (stream, halt) = (replica.Halted, lab.Mesh.Halt(Fay));
        await lab["w2"].Node.HaltAsync(halt.Note.ToString(), Soon);
        await stream.UntilCancelledAsync();
        await lab["w2"].Node.ResumeAsync(lab.Mesh.Resume([halt.Hash], Ada, Ben), Soon);
        await replica.UntilAsync(() => replica.MaySpeak);
    }

    [Fact]
    public async Task A_halt_outlives_its_router_and_even_its_requester()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab.StopAsync("w3");
        var first = await lab.JoinAsync();
        Assert.True((await first.Client.HaltAsync(first.Url, lab.Mesh.Halt(Fay).Note.ToString(), Soon)).Halted);
        Assert.True(lab["w1"].Node.IsHalted || lab["w2"].Node.IsHalted);
        await lab.StopAsync("pod-1");
        await lab.VoteAsync(c => c with { Members = [.. c.Members.Where(m => m.Name != Fay.Name)] });
        var second = await lab.JoinAsync("pod-2");
        Assert.False(second.Node.MaySpeak);
        Assert.Equal(Microsoft.Extensions.Diagnostics.HealthChecks.HealthStatus.Healthy, (await second.HealthAsync()).Status);
    }

    [Fact]
    public async Task Without_a_witness_a_halt_is_obeyed_but_no_order_is_confirmed()
    {
        await using var lab = await FleetLab.StartAsync();
        var (replica, halt) = ((await lab.JoinAsync()).Node, lab.Mesh.Halt(Fay));
        await lab.StopAsync("w1", "w2", "w3");
        Assert.True(replica.MaySpeak);
        Assert.Equal(503, (await Assert.ThrowsAsync<NodeRefusedException>(() => replica.HaltAsync(halt.Note.ToString(), Soon))).Status);
        Assert.Equal(503, (await Assert.ThrowsAsync<NodeRefusedException>(() => replica.ResumeAsync(lab.Mesh.Resume([halt.Hash], Ada, Ben), Soon))).Status);
        Assert.False(replica.MaySpeak);
    }

    [Fact]
    public async Task A_halt_that_has_ended_does_not_stop_a_new_replica()
    {
        await using var lab = await FleetLab.StartAsync();
        var halt = lab.Mesh.Halt(Fay);
        var resume = lab.Mesh.Resume([halt.Hash], Ada, Ben);
        foreach (var name in (string[])["w1", "w2", "w3"])
            await lab[name].Node.HaltAsync(halt.Note.ToString(), Soon);
        // The third has missed the resume, whose signer is no longer a member.
        foreach (var name in (string[])["w1", "w2"])
            await lab[name].Node.ResumeAsync(resume, Soon);
        await lab.VoteAsync(c => c with { Members = [.. c.Members.Select(m => m.Name == Ben.Name ? Member(Key("ben", 1), Role.Approver) : m)] });
        var replica = (await lab.JoinAsync()).Node;
        await replica.UntilAsync(() => replica.MaySpeak);
        Assert.False((await replica.HaltAsync(halt.Note.ToString(), Soon)).Halted);
    }

    [Fact]
    public async Task A_key_that_is_not_listed_is_told_nothing()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab["w1"].Node.HaltAsync(lab.Mesh.Halt(Fay).Note.ToString(), Soon);
        var question = new ReplicaReport(Name, "pod-1", "run", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), 1).ToText();
        var answer = await lab["w1"].Client.FollowAsync(lab["w1"].Url, SignedNote.Sign(question, FleetLab.Second).ToString(), Soon);
        Assert.Equal("""{"configuration":1,"listed":false}""", System.Text.Encoding.UTF8.GetString(answer.News));
        Assert.Equal(400, (await Assert.ThrowsAsync<NodeRefusedException>(() => lab["w1"].Client.FollowAsync(lab["w1"].Url, "no note", Soon))).Status);
    }
}
