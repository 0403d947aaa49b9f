using Mesh.Hosting.Ledgers;
using Mesh.Tool.Client;

namespace Mesh.Tool.Ledger;

internal sealed class AddressedLedger(GovernanceClient client) : ILedgerSource
{
    public string Place => client.Url.ToString();

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken) => client.FindBytesAsync($"ledger/{path}", cancellationToken);
}
