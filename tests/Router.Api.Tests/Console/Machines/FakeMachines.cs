using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Console.Governance;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Console.Machines;

/// <summary>Machines as the page sees them. Notes are read by the mesh's own code, and change the lists as they would in the ledger.</summary>
internal sealed class FakeMachines(FakeGovernance governance)
{
    public static readonly string Authority = new('a', 64);
    private FakeNode? _node;
    private long _version;

    /// <summary>The router is told too, as by a new version of the configuration.</summary>
    public IReadOnlyList<JoinedMachine> Joined
    {
        get;
        set
        {
            field = value;
            Machine[] machines = [.. value.Select(m => new Machine(m.Name, "", [.. m.Experts.Select(ExpertId.Parse)], m.Own))];
            _node!.Configuration = Configurations.Of(++_version) with { Machines = machines };
        }
    } = [];

    public IReadOnlyList<string> Gateways { get; set; } = ["10.0.0.1:8443", "mesh.example:443"];
    public IReadOnlyList<SignedAct<Invitation>> Invitations { get; private set; } = [];
    public IReadOnlyList<SignedAct<MachineRevocation>> Revocations { get; private set; } = [];

    /// <summary>The answer to an act that was taken all the same.</summary>
    public (string Code, string Detail)? Late { get; set; }

    public PairingView Pairing { get; set; } = new(false, PairingDigits.NewNonce(), [], []);

    public void Map(WebApplication app)
    {
        _node = (FakeNode)app.Services.GetRequiredService<IMeshNode>();
        Joined = [];
        app.MapGet("/governance/machines", () => Results.Json(new
        {
            machines = Joined.Select(m => new { name = m.Name, own = m.Own, experts = m.Experts, gateways = m.Gateways }),
            invitations = from signed in Invitations
                          let act = signed.Act
                          select new { machine = act.Machine, member = act.Member, expires = act.Expires, own = act.Own, used = Joined.Any(m => m.Name == act.Machine) },
            gateways = Gateways.Select((address, i) => new { name = $"worker-{i + 1}", address }),
            authority = Authority,
        })).ExcludeFromDescription();
        app.MapGet("/governance/pairing", () => Results.Json(
            Pairing with { Knocks = [.. Pairing.Knocks.Where(knock => Invitations.All(signed => signed.Act.Key != knock.Key))] })).ExcludeFromDescription();
        app.MapPost("/governance/pairing/lan", (HttpRequest request) => TakeAsync<LanOrder>(request, order => order.Member, [Role.Admin], signed =>
        {
            Assert.Equal(Pairing.Revision, signed.Act.Revision);
            Pairing = new(signed.Act.On, PairingDigits.NewNonce(), [], []);
        })).ExcludeFromDescription();
        app.MapPost("/governance/pairing/refusals", (HttpRequest request) => TakeAsync<KnockRefusal>(request, refusal => refusal.Member, [Role.Admin],
            signed => Pairing = Pairing with { Knocks = [.. Pairing.Knocks.Where(knock => knock.Id != signed.Act.Knock)] })).ExcludeFromDescription();
        // Before the router's own, which would ask the real one.
        app.MapPost("/governance/machines/invitations", (HttpRequest request) => TakeAsync<Invitation>(request, i => i.Member, [Role.Admin], signed =>
        {
            if (Joined.Any(m => m.Name == signed.Act.Machine))
                throw new ActRefusedException(ActCode.Conflict, $"A machine '{signed.Act.Machine}' is there.");
            Invitations = [.. Invitations, signed];
        })).WithOrder(-1).ExcludeFromDescription();
        app.MapPost("/governance/machines/revocations", (HttpRequest request) => TakeAsync<MachineRevocation>(request, r => r.Member, [Role.Admin, Role.Oncall], signed =>
        {
            Revocations = [.. Revocations, signed];
            Invitations = [.. Invitations.Where(invitation => invitation.Act.Machine != signed.Act.Machine)];
            Joined = [.. Joined.Where(m => m.Name != signed.Act.Machine)];
        })).WithOrder(-1).ExcludeFromDescription();
    }

    private async Task<IResult> TakeAsync<T>(HttpRequest request, Func<T, string> member, Role[] roles, Action<SignedAct<T>> take) where T : IAct<T>
    {
        using var reader = new StreamReader(request.Body, Encoding.UTF8);
        try
        {
            var signed = SignedAct.Parse<T>(await reader.ReadToEndAsync()).Of(governance.Configuration);
            Assert.Contains(signed.SignedBy(member(signed.Act), governance.Configuration).Roles, roles.Contains);
            take(signed);
            return Late is var (code, detail) ? Refuse(503, code, detail) : Results.Json(new { version = 2 });
        }
        catch (ActRefusedException refused)
        {
            return Refuse(409, refused.Code, refused.Message);
        }
    }

    private static IResult Refuse(int status, string code, string detail) =>
        Results.Problem(detail, statusCode: status, extensions: new Dictionary<string, object?> { ["code"] = code });
}

internal sealed record JoinedMachine(string Name, bool Own, string[] Experts, params string[] Gateways);
