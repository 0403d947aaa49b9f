using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Fleets;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Mesh.Governance.Http.Tests.Fleets;

public sealed class ReplicaReadinessTests
{
    [Fact]
    public async Task A_replica_without_its_key_says_why_and_serves_once_the_file_is_there()
    {
        await using var lab = await FleetLab.StartAsync();
        File.Delete(lab.KeyFile);
        var replica = await lab.StartReplicaAsync();
        await RefusesAsync(replica, "Mesh__Fleet__KeyFile");
        lab.Mount(FleetLab.First);
        await replica.Node.UntilAsync(() => replica.Node.MaySpeak);
    }

    [Fact]
    public async Task A_key_counts_from_the_vote_that_lists_it()
    {
        await using var lab = await FleetLab.StartAsync();
        lab.Mount(FleetLab.Second);
        var replica = await lab.StartReplicaAsync();
        await RefusesAsync(replica, "does not list the key");
        await lab.VoteAsync(c => c with { Fleets = FleetLab.FleetOf(NodeKind.Router, FleetLab.First, FleetLab.Second) });
        await replica.Node.UntilAsync(() => replica.Node.MaySpeak);
    }

    [Fact]
    public async Task A_router_does_not_serve_with_the_key_of_a_worker_fleet()
    {
        await using var lab = await FleetLab.StartAsync(NodeKind.Worker);
        await RefusesAsync(await lab.StartReplicaAsync(), "has the role worker");
    }

    [Fact]
    public async Task A_revocation_ends_streams_and_the_genesis_does_not_admit_a_later_replica()
    {
        await using var lab = await FleetLab.StartAsync();
        var replica = await lab.JoinAsync();
        var stream = replica.Node.Halted;
        await lab.VoteAsync(c => c with { Fleets = [] });
        await RefusesAsync(replica, "revoked");
        await stream.UntilCancelledAsync();
        await RefusesAsync(await lab.StartReplicaAsync("pod-2"), "revoked");
    }

    [Fact]
    public async Task A_poll_that_began_before_a_revocation_does_not_undo_it()
    {
        await using var lab = await FleetLab.StartAsync();
        await lab.StopAsync("w1", "w2", "w3");
        var replica = await lab.StartReplicaAsync();
        var answers = new WitnessAnswers((GovernedNode)replica.Node);
        foreach (var (witness, listed) in new[] { ("w1", false), ("w2", true) })
        {
            var news = JsonSerializer.SerializeToUtf8Bytes(new FleetNews(2, listed), FleetJson.Default.FleetNews);
            var note = SignedNote.Sign(SignedNews.TextOf("asked", news), NodeHost.KeyOf(lab.Data, witness));
            Assert.NotNull(answers.Take(witness, "asked", new(news, note.ToString())));
        }
        await RefusesAsync(replica, "revoked");
    }

    [Fact]
    public async Task A_key_and_its_certificate_are_replaced_while_streams_go_on()
    {
        await using var lab = await FleetLab.StartAsync();
        using var authority = MeshAuthority.Open(Path.Combine(lab.Data.Path, "authority.pem"), TestMesh.Name, TimeProvider.System);
        var (isUp, isIssued) = (false, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var replica = await lab.StartReplicaAsync(services: services => services.AddSingleton<NodeCertificate>().AddSingleton<CertificateOffice>((note, _) =>
        {
            var order = SignedAct.Parse<CertificateOrder>(note);
            var name = CertifiedName.Of(TestMesh.Name, lab.Configuration.FindFleet(order.Act.Name)!.Verifiers.First(order.Note.IsSignedBy), false) with { IsFleet = true };
            var issued = Convert.ToBase64String(authority.Issue(name, Convert.FromBase64String(order.Act.TlsKey)));
            if (!Volatile.Read(ref isUp))
                return Task.FromResult((HttpStatusCode.ServiceUnavailable, ""));
            isIssued.TrySetResult();
            return Task.FromResult((HttpStatusCode.OK, $$"""{"certificate":"{{issued}}"}"""));
        }));
        await replica.Node.UntilAsync(() => replica.Node.MaySpeak);
        Assert.Contains("certificate", (await replica.HealthAsync()).Description);
        Volatile.Write(ref isUp, true);
        await isIssued.Task.WaitAsync(NodeHost.Soon);

        var (stream, certificates) = (replica.Node.Halted, replica.Services.GetRequiredService<NodeCertificate>());
        // It waits for the request that the replica has made by itself.
        X509Certificate2 first = await certificates.GetAsync(NodeHost.Soon);
        Assert.Equal(HealthStatus.Healthy, (await replica.HealthAsync()).Status);
        Assert.Null(MeshTrust.MeshOfNode(first));
        lab.Mount(FleetLab.Second);
        await lab.VoteAsync(c => c with { Fleets = FleetLab.FleetOf(NodeKind.Router, FleetLab.First, FleetLab.Second) });
        await replica.Node.UntilAsync(() => replica.Node.FleetKey?.Text == FleetLab.Second.Verifier.Text);
        await lab.VoteAsync(c => c with { Fleets = FleetLab.FleetOf(NodeKind.Router, FleetLab.Second) });
        await replica.Node.UntilAsync(() => replica.Node.Configuration!.Version == 3);
        Assert.True(certificates.IsOf(await certificates.GetAsync(NodeHost.Soon), NodeKind.Router));
        Assert.False(certificates.IsOf(first, NodeKind.Router) || stream.IsCancellationRequested);
    }

    private static async Task RefusesAsync(NodeHost replica, string reason)
    {
        await replica.Node.UntilAsync(() => replica.Node.Refusal?.Contains(reason) == true, seen: () => $"{replica.Node.Refusal}");
        var health = await replica.HealthAsync();
        Assert.Equal((HealthStatus.Unhealthy, replica.Node.Refusal, false), (health.Status, health.Description, replica.Node.MaySpeak));
    }
}
