using Governance.Workflows.Notifications.Receivers;
using Mesh.Contracts.Settings;
using ServiceDefaults;

namespace Governance.Workflows.Hosting;

/// <summary>The service that this program runs. <c>mesh serve</c> runs it too.</summary>
public static class GovernanceProgram
{
    public static Service Service => new(GovernanceServices.AddGovernance, GovernanceServices.MapGovernance);

    /// <summary>For <c>mesh serve</c>, which starts governance late and has only the embedded sidecar.</summary>
    /// <exception cref="SettingException">A receiver of notifications is wrong, or is a binding.</exception>
    public static void CheckReceivers(IConfiguration configuration)
    {
        if (new ReceiverSettings(configuration).Bindings.Length > 0)
            throw new SettingException($"`mesh serve` cannot use Mesh__Notify__Binding. {BindingReceiver.NoBindings}");
    }
}
