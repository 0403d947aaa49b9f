using System.Net;
using Governance.Workflows.Machines;
using Governance.Workflows.Tests.Machines;
using Governance.Workflows.Witnessing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.DependencyInjection;

namespace Governance.Workflows.Tests.Witnessing;

public sealed class ReplicaOfficeTests
{
    [Fact]
    public async Task A_router_replica_gets_its_certificate_learns_the_machines_and_is_listed()
    {
        using var key = SigningKey.Create("routers");
        await using var mesh = await IdleMesh.StartAsync(fleet: new("routers", NodeKind.Router, [key.Verifier.Text], DataFormat.Current));
        using var office = new MachineOffice(mesh.Ledger, mesh.Settings, mesh.Time);
        var now = mesh.Time.GetUtcNow().ToUnixTimeSeconds();
        var (invitation, request) = MachineLab.Notes("lab", mesh.Ada, "laptop", now);
        await office.InviteAsync(invitation, default);
        await office.JoinAsync(request, default);

        var services = await mesh.StartReplicaAsync("pod-1", key, services => services.AddSingleton<NodeCertificate>().AddSingleton<CertificateOffice>(
            async (note, token) => (HttpStatusCode.OK, $$"""{"certificate":"{{Convert.ToBase64String(await office.CertifyAsync(note, token))}}"}""")));
        var (replica, certificates) = (mesh.Node("pod-1"), services.GetRequiredService<NodeCertificate>());
        await mesh.PassUntilAsync(() => replica.MayChange && certificates.IsHeld && replica.Configuration!.FindMachine("laptop") is not null);
        Assert.Equal("routers", certificates.ReplicaOf(await certificates.GetAsync(default))!.Name);
        await mesh.PassUntilAsync(() => mesh.Calling.Replicas(report => report.Runs == 1) is ["1 replica of routers"]);

        await office.RevokeAsync(MachineLab.Revocation("lab", mesh.Ada, "laptop", now), default);
        await mesh.PassUntilAsync(() => replica.Configuration!.FindMachine("laptop") is null);
        Assert.False(MeshSleep.IsPossible(mesh.Configuration, mesh.UrlOf));
    }
}
