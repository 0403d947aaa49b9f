using Mesh.Governance.Http.Certificates;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    /// <summary>Taken before <see cref="_configuring"/>, so that a late call of the old home cannot bring its history back.</summary>
    private readonly Lock _moving = new();

    /// <summary>Of the home whose history this node follows.</summary>
    private HomeNumber? _home;

    private string HomePath => Path.Combine(_files!.Folder, HomeNumber.FileName);

    /// <summary>Takes a head or a configuration. A restored home's history replaces the known one, even if it is shorter.</summary>
    /// <param name="home">What TLS has proved of the sender. Null: the call came through no tunnel.</param>
    /// <exception cref="NodeRefusedException">A newer home is known, or the disk fails.</exception>
    public bool TakeFrom(HomeNumber? home, Func<bool> take)
    {
        if (home is null)
            return take();
        lock (_moving)
        {
            _home ??= HomeNumber.Read(HomePath);
            if (home.Value < _home.Value)
                throw new NodeRefusedException(409, "old_home", "This machine follows a newer home of the mesh.");
            if (home.Value > _home.Value)
                StartOver(home);
            return take();
        }
    }

    /// <summary>Halts stay. The new home learns them from this node's status.</summary>
    private void StartOver(HomeNumber home)
    {
        RequireGenesis();
        lock (_configuring)
        {
            // In this order, so that it is done again after a crash.
            Durably(() => File.Delete(_files!.Configuration));
            Durably(() => home.Write(HomePath));
            _lease.Reset();
            _follower = new(_genesis!.LogKey, _genesis.Configuration.Witnesses, _lease);
            lock (_changing)
                (_configuration, _head, _home) = (WithMachines(_genesis.Configuration), null, home);
        }
        WatchLease();
        Publish();
    }
}
