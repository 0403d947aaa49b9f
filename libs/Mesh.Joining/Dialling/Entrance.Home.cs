using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Certificates;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

// How a machine follows a restored home, and leaves the old one.
internal sealed partial class Entrance
{
    private readonly ConcurrentDictionary<string, bool> _toldOld = [];
    private volatile Registration? _registration;

    /// <summary>For a TLS callback: whether this is a gateway of the mesh's newest known home. A newer home is remembered.</summary>
    public bool Accepts(X509Certificate? shown) =>
        shown is X509Certificate2 certificate && GatewayClient.NodeOf(trust, shown) is not null && _home.Accepts(HomeNumber.Of(certificate));

    /// <summary>A pooled connection has no new handshake. So after a move, an address counts only once it has shown the new number.</summary>
    private bool IsOfNewestHome(string address) => (ClientOf(address).Home ?? _home.AtStart).Value >= _home.Current.Number.Value;

    /// <summary>Serves a tunnel until it ends or its home is replaced.</summary>
    private async Task HoldAsync(
        DialledListener listener, Stream stream, string address, (HomeNumber Number, Task Replaced) home, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var serving = listener.ServeAsync(stream, home.Number, end.Token);
        _alone.OnConnected(address);
        await Task.WhenAny(serving, home.Replaced);
        _alone.OnLost(address);
        await end.CancelAsync();
        await serving;
    }

    /// <summary>An old home cannot know that it was replaced. It is shown this machine's certificate from the newer one, and nothing else.</summary>
    /// <param name="fault">Of a call to the gateway.</param>
    private async Task TellIfOldAsync(GatewayClient gateway, Exception fault, CancellationToken cancellationToken)
    {
        if (fault.InnerException is not HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            || identity.Certificate is not { } own || !(gateway.Home?.Value < HomeNumber.Of(own).Value) || !_toldOld.TryAdd(gateway.Address, true))
            return;
        try
        {
            using var old = new GatewayClient(gateway.Address, trust, identity, clock, Connect);
            await old.PostAsync("replaced", "", cancellationToken);
        }
        catch (JoinRefusedException)
        {
            // It would refuse again.
        }
        catch (Exception failure) when (failure is HttpRequestException or JsonException or IOException or OperationCanceledException)
        {
            _toldOld.TryRemove(gateway.Address, out _);
        }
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
