using Mesh.Governance.Http.Joining;
using Mesh.Platform.Discovery;

namespace Mesh.Joining.Dialling;

/// <summary>Where this machine reaches its mesh, and how each address does. Safe for concurrent use.</summary>
public sealed class GatewayAddresses(MachineFolder folder, TimeProvider time, Action<string> say)
{
    private readonly Lock _gate = new();

    /// <summary>Of each address that is dialled: why the last attempt failed, or null if it did not.</summary>
    private readonly Dictionary<string, string?> _faults = [];

    /// <summary>The addresses from before the mesh moved. They go as soon as the mesh does not name them.</summary>
    private IReadOnlyList<string> _stale = [];
    private bool _isSaidCutOff, _isSaidOther;

    /// <summary>The address that answered last.</summary>
    public string? Answered { get; set; }

    public IReadOnlyList<string> All => folder.Joined.Gateways;

    /// <summary>An address that is silent costs seconds each time.</summary>
    public string[] BestFirst
    {
        get
        {
            lock (_gate)
                return [.. All.OrderBy(address => address != Answered).ThenBy(HasFailed)];
        }
    }

    public bool IsCutOff
    {
        get
        {
            lock (_gate)
                return All.All(HasFailed);
        }
    }

    /// <summary>Why the last attempts failed.</summary>
    public string Faults
    {
        get
        {
            lock (_gate)
                return string.Join(' ', All.Select(_faults.GetValueOrDefault).OfType<string>().Distinct());
        }
    }

    /// <summary>Says once when no gateway at all can be reached.</summary>
    /// <param name="isNews">It is said again for this fault, because people must act on it.</param>
    public void Note(string address, bool isConnected, string? fault = null, bool isNews = false)
    {
        lock (_gate)
        {
            _faults[address] = fault;
            _isSaidCutOff &= !isConnected && !isNews;
            if (_isSaidCutOff || !IsCutOff)
                return;
            _isSaidCutOff = true;
            say($"{Faults} Trying again.");
        }
    }

    public void Forget(string address)
    {
        lock (_gate)
            _faults.Remove(address);
    }

    /// <summary>Takes the addresses that a gateway names. The others stay, because their gateways may only be away.</summary>
    public void Add(string[] named)
    {
        lock (_gate)
            Keep(All.Where(address => !_stale.Contains(address) || Works(address)).Union(named));
    }

    /// <summary>Takes the addresses that governance names. One that works stays too, because the mesh may not know how this machine reaches it.</summary>
    public void Replace(string[] named)
    {
        lock (_gate)
            if (named.Length > 0)
                Keep(All.Where(Works).Union(named));
    }

    /// <summary>Looks for the mesh on the local network. An address is kept only after TLS has proved it.</summary>
    /// <returns>Whether there is a new address.</returns>
    public async Task<bool> SearchAsync(CancellationToken cancellationToken)
    {
        // A mesh on this very machine does not move.
        if (All.All(address => Uri.TryCreate($"https://{address}", UriKind.Absolute, out var url) && url.IsLoopback))
            return false;
        var authority = folder.Joined.Authority;
        var meshes = await MeshBrowser.FindAsync(time, cancellationToken) ?? [];
        string[] found = [.. meshes.Where(mesh => mesh.Authority == authority).SelectMany(mesh => mesh.Addresses)];
        if (found is [] && meshes is [var other, ..] && folder.WasAdmitted && !Interlocked.Exchange(ref _isSaidOther, true))
            say($"The mesh at {other.Addresses[0]} is not the one that this machine joined. {GatewayProbe.LostHome}");
        try
        {
            await MoveAsync(found.Except(All), cancellationToken);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <exception cref="HttpRequestException">None of them is a gateway of this machine's mesh.</exception>
    public async Task MoveAsync(IEnumerable<string> candidates, CancellationToken cancellationToken)
    {
        var address = (await GatewayProbe.FirstAsync(candidates, folder.Joined.Authority, time, cancellationToken)).Address;
        lock (_gate)
        {
            (_stale, Answered) = (All, address);
            Keep(All.Prepend(address).Distinct().Take(JoinToken.MostGateways));
        }
        say($"Found the mesh '{folder.Joined.Mesh}' at {address}.");
    }

    private bool HasFailed(string address) => _faults.GetValueOrDefault(address) is not null;

    private bool Works(string address) => address == Answered || (_faults.TryGetValue(address, out var fault) && fault is null);

    private void Keep(IEnumerable<string> addresses)
    {
        string[] all = [.. addresses];
        folder.KeepGateways([.. all.Except(all.OrderBy(Works).Take(all.Length - JoinToken.MostGateways))]);
    }
}
