using System.Security.Cryptography.X509Certificates;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Certificates;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

// How a machine follows a restored home, and leaves the old one.
internal sealed partial class Entrance
{
    private volatile Registration? _registration;

    /// <summary>For a TLS callback: whether this is a gateway of the mesh's newest known home. A newer home is remembered.</summary>
    public bool Accepts(X509Certificate? shown) =>
        shown is X509Certificate2 certificate && GatewayClient.NodeOf(trust, shown) is not null && _home.Accepts(HomeNumber.Of(certificate));

    /// <summary>A pooled connection has no new handshake. So after a move, an address counts only once it has shown the new number.</summary>
    private bool IsOfNewestHome(string address) => (ClientOf(address).Home ?? _home.AtStart).Value >= _home.Current.Number.Value;

    /// <summary>Serves a tunnel until it ends or its home is replaced.</summary>
    private static async Task HoldAsync(
        DialledListener listener, Stream stream, (HomeNumber Number, Task Replaced) home, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var serving = listener.ServeAsync(stream, home.Number, end.Token);
        await Task.WhenAny(serving, home.Replaced);
        await end.CancelAsync();
        await serving;
    }

    /// <summary>A backup may be older than this machine's list of experts. Ends only with an exception.</summary>
    private async Task RejoinAfterMovesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await (_registration?.Outdated ?? _home.Current.Replaced).WaitAsync(cancellationToken);
            if (_registration is { } last)
                await JoinAsync(last.Experts, null, cancellationToken);
        }
    }

    private sealed record Registration(IReadOnlyList<ExpertId> Experts, Task Outdated);
}
