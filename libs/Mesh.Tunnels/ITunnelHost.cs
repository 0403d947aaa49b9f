namespace Mesh.Tunnels;

/// <summary>What a tunnel needs of its gateway.</summary>
public interface ITunnelHost
{
    /// <summary>Where the mesh's gateways are, as governance last said. Machines dial them too, so that they have another one when this one dies.</summary>
    IReadOnlyList<string> Gateways { get; }

    MeshNews News { get; }

    /// <summary>How long an idle machine may wait before it answers that nothing has changed.</summary>
    TimeSpan IdleWait { get; }

    /// <summary>For an answer of a machine that no step waits for.</summary>
    TimeSpan Timeout { get; }

    /// <summary>The machine has listed its experts for the first time, or they have changed.</summary>
    void OnChanged(MachineTunnel tunnel, bool isFirst);
}
