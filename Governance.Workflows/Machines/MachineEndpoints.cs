using System.ComponentModel;
using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Governance.Workflows.Witnessing;
using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Machines;

/// <param name="Gateways">Those that it has dialled; none: it is not connected.</param>
/// <param name="Format">The highest data format that it reads. Null: it is not connected.</param>
public sealed record MachineView(string Name, bool Own, IReadOnlyList<ExpertId> Experts, IReadOnlyList<string> Gateways, int? Format = null);

/// <param name="Machine">The name that it will have.</param>
/// <param name="Expires">Unix time in seconds.</param>
/// <param name="Used">A machine joined by it.</param>
public sealed record InvitationView(string Machine, string Member, long Expires, bool Own, bool Used);

/// <param name="Address">Where machines dial it.</param>
public sealed record GatewayView(string Name, string Address);

/// <param name="Invitations">Those that are open, or were used and have not expired.</param>
/// <param name="Authority">Fingerprint of the certificate authority.</param>
/// <param name="Upgrade">The nodes that speak another protocol than governance does.</param>
public sealed record MachineRecords(
    IReadOnlyList<MachineView> Machines, IReadOnlyList<InvitationView> Invitations, IReadOnlyList<GatewayView> Gateways, string Authority,
    IReadOnlyList<string> Upgrade);

/// <param name="Version">Of the configuration, now.</param>
public sealed record MachineAnswer(string Machine, long Version);

/// <param name="Certificate">DER, in base64.</param>
/// <param name="Gateways">Where machines dial now.</param>
public sealed record CertificateAnswer(string Certificate, IReadOnlyList<string> Gateways);

/// <summary><c>/governance/machines</c>: who joined, and who may. Every act is signed.</summary>
internal static class MachineEndpoints
{
    public static void MapMachines(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/governance").WithTags("Machines");
        group.MapGet("machines", ListAsync).WithSummary("Lists joined machines, valid invitations and gateways; with name, only that machine and its invitations.").Refuses();
        group.MapPost("machines/invitations", InviteAsync).AcceptsNote().WithSummary("Creates a single-use invitation for a machine. Requires the role admin.").Refuses();
        group.MapPost("machines", JoinAsync).AcceptsNote()
            .WithSummary("Adds a machine or updates its experts. Signed by the machine, and the first time also with the invitation's key.").Refuses();
        group.MapPost("machines/revocations", RevokeAsync).AcceptsNote()
            .WithSummary("Revokes a machine and the invitations of its name. Requires the role admin or oncall.").Refuses();
        group.MapPost("certificates", CertifyAsync).AcceptsNote().WithSummary("Issues a one-day certificate to the node or machine that signed the request.").Refuses();
        group.MapPost("gateways", Report).AcceptsNote().WithSummary("Records a gateway's address and machines. Returns the addresses of all gateways.").Refuses();
    }

    private static async Task<Ok<MachineRecords>> ListAsync(
        GovernanceLedger ledger, MachineOffice office, Gateways gateways, MeshNodes nodes, TimeProvider time, string? name,
        [Description("Names of the only machines to list, separated by commas. Used invitations are then left out.")] string? only, CancellationToken cancellationToken)
    {
        var state = await ledger.RefreshAsync(cancellationToken);
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        var names = only?.Split(',').ToHashSet();
        var machines = (name is null ? names : [name])?.Select(state.Configuration!.FindMachine).OfType<Machine>() ?? state.Configuration!.Machines ?? [];
        var listed = machines.Where(m => names?.Contains(m.Name) != false)
            .Select(m => new MachineView(m.Name, m.Own, m.Experts, gateways.Of(m.Name)))
            .Select(m => m.Gateways is [] ? m : m with { Format = DataFormat.Current }).ToArray();
        return TypedResults.Ok(new MachineRecords(
            listed,
            [.. state.Invitations.Values.Where(i => name is null || i.Act.Machine == name)
                .Where(i => state.IsOpen(i, now * 1000) || (names is null && i.UsedBy is not null && i.Act.Expires > now))
                .OrderBy(i => i.Act.Expires)
                .Select(i => new InvitationView(i.Act.Machine, i.Act.Member, i.Act.Expires, i.Act.Own, i.UsedBy is not null))],
            [.. gateways.Known.Select(g => new GatewayView(g.Gateway, g.LanAddress ?? g.Address))], office.Authority.Fingerprint,
            [.. state.Configuration!.Nodes.Select(n => n.Name).Where(nodes.HasOtherProtocol)]));
    }

    private static async Task<Ok<MachineAnswer>> InviteAsync(HttpRequest request, MachineOffice office, GovernanceLedger ledger, CancellationToken cancellationToken) =>
        Answer((await office.InviteAsync(await Notes.ReadAsync(request), cancellationToken)).Machine, ledger);

    private static async Task<Ok<MachineAnswer>> JoinAsync(HttpRequest request, MachineOffice office, GovernanceLedger ledger, CancellationToken cancellationToken) =>
        Answer((await office.JoinAsync(await Notes.ReadAsync(request), cancellationToken)).Machine, ledger);

    private static async Task<Ok<MachineAnswer>> RevokeAsync(HttpRequest request, MachineOffice office, GovernanceLedger ledger, CancellationToken cancellationToken) =>
        Answer((await office.RevokeAsync(await Notes.ReadAsync(request), cancellationToken)).Machine, ledger);

    private static async Task<Ok<CertificateAnswer>> CertifyAsync(HttpRequest request, MachineOffice office, Gateways gateways, CancellationToken cancellationToken) =>
        TypedResults.Ok(new CertificateAnswer(Convert.ToBase64String(await office.CertifyAsync(await Notes.ReadAsync(request), cancellationToken)), [.. gateways.Known.Select(g => g.Address)]));

    private static async Task<Ok<string[]>> Report(HttpRequest request, Gateways gateways, NewsDelivery news)
    {
        // A machine may answer from the first head that it has: it need not wait for the next round.
        news.Greet(gateways.Take(await Notes.ReadAsync(request)));
        return TypedResults.Ok(gateways.Known.Select(g => g.Address).ToArray());
    }

    private static Ok<MachineAnswer> Answer(string machine, GovernanceLedger ledger) => TypedResults.Ok(new MachineAnswer(machine, ledger.State.Configuration!.Version));
}
