using Mesh.Governance.Acts;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Files;

namespace Governance.Workflows.Pairing;

/// <summary>Whether machines on the local network may join. It starts as <c>Mesh__Lan</c> says, or else as an admin left it. The gateways follow it.</summary>
internal sealed class LanSwitch
{
    private readonly Lock _gate = new();
    private readonly string _path;

    public LanSwitch(IConfiguration configuration)
    {
        _path = Path.Combine(GovernanceOptions.DataFolder(configuration), "governance", "lan-on");
        IsOn = configuration.GetValue<bool?>("Mesh:Lan") ?? File.Exists(_path);
    }

    public bool IsOn { get; private set; }

    public string Revision { get; private set; } = PairingDigits.NewNonce();

    /// <exception cref="ActRefusedException">The order is for an earlier revision.</exception>
    public void Apply(LanOrder order)
    {
        lock (_gate)
        {
            if (order.Revision != Revision)
                throw new ActRefusedException(ActCode.Conflict, "The switch has changed since you saw it. Look at it, and try again.");
            if (order.On)
                DurableFile.Write(_path, []);
            else if (File.Exists(_path))
            {
                File.Delete(_path);
                DurableFile.FlushFolder(Path.GetDirectoryName(_path)!);
            }
            (IsOn, Revision) = (order.On, PairingDigits.NewNonce());
        }
    }
}
