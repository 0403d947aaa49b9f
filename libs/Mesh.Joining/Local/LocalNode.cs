using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Genesis;
using Mesh.Ledger.Leases;

namespace Mesh.Joining.Local;

/// <summary>The node of a local router. It obeys the halts that the machine has stored, but needs no lease and signs nothing.</summary>
internal sealed class LocalNode(IMeshNode machine) : IMeshNode
{
    private CancellationTokenSource _halted = new();

    public string Name => machine.Name;

    public MeshConfiguration? Configuration => null;

    /// <summary>By this the home knows the requests of this router, in case one of its servers leads back to the mesh.</summary>
    public GenesisDocument? Genesis => machine.Genesis;

    public bool IsGoverned => false;

    public bool IsHalted => machine.IsHalted;

    public IReadOnlyList<string> Halts => machine.Halts;

    public LeaseState Lease => LeaseState.None;

    public bool MayChange => !IsHalted;

    public bool MaySpeak => !IsHalted;

    public CancellationToken Halted
    {
        get
        {
            // The token first: a halt that comes later cancels it.
            var token = Volatile.Read(ref _halted).Token;
            return IsHalted ? new(canceled: true) : token;
        }
    }

    public ActsSnapshot Acts => ActsSnapshot.None;

    public long Revision => machine.Revision;

    public Task<long> WaitForChangeAsync(long after, CancellationToken cancellationToken) => machine.WaitForChangeAsync(after, cancellationToken);

    public Task<Acknowledgement> HaltAsync(string note, CancellationToken cancellationToken) => machine.HaltAsync(note, cancellationToken);

    public Task<Acknowledgement> ResumeAsync(string note, CancellationToken cancellationToken) => machine.ResumeAsync(note, cancellationToken);

    /// <summary>Ends the running answers at each halt.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var revision = Revision; ; revision = await WaitForChangeAsync(revision, cancellationToken))
            if (IsHalted)
                await Interlocked.Exchange(ref _halted, new()).CancelAsync();
    }
}
