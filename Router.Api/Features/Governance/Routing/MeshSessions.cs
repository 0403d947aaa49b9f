using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Serving.Answers;
using Router.Api.Features.Governance.Canary;

namespace Router.Api.Features.Governance.Routing;

/// <summary>One pool under people's decisions. Begins its sessions, and says which side of a canary each is on.</summary>
internal sealed class MeshSessions
{
    private readonly IExpertPool _experts;

    /// <param name="own">The pool's own settings and gate.</param>
    public MeshSessions(IExpertPool experts, RoutingSnapshot own, ILogger<RoutingSource> log) => (_experts, Routing) = (experts, new(own, Meter, log));

    public RoutingSource Routing { get; }
    public CanaryMeter Meter { get; } = new();
    public ExpertStandings Standings { get; } = new();

    /// <summary>A user's session. Its side follows from the name that the request gives it, else from <c>user</c>, else from the answer's id.</summary>
    public MeshSession Begin(AnswerPlan plan)
    {
        var (mesh, peers) = (Routing.Current, _experts.Peers);
        var arm = mesh.ArmOf(plan.Request.Session ?? plan.Settings.User ?? plan.Id, id => peers.Any(p => p.Id == id));
        // An expert that answers alone is no part of what is tried; who names settings has the same ones on both sides.
        var isMeasured = plan.Model.Only is null && plan.Settings.Ensemble is null or { IsEmpty: true } && mesh.Candidate is not null;
        return new(arm, isMeasured ? Meter.Begin(plan.Id, mesh.Canary!.Proposal, arm) : null, Routing, _experts, Standings, plan.Model.Wanted);
    }

    /// <summary>What a request would be answered with that is no user's session.</summary>
    public MeshSession Peek(ExpertFilter wanted) => new(Arm.Control, null, Routing, _experts, Standings, wanted);
}
