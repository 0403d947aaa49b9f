using ServiceDefaults;

namespace Governance.Workflows.Hosting;

/// <summary>The service that this program runs. <c>mesh serve</c> runs it too.</summary>
public static class GovernanceProgram
{
    public static Service Service => new(GovernanceServices.AddGovernance, GovernanceServices.MapGovernance);
}
