using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Platform.Discovery;
using Mesh.Platform.Network;
using Mesh.Platform.Status;
using ServiceDefaults;

namespace Mesh.Gateway;

/// <summary>Follows governance's switch for the local network. While it is on, this gateway is open and announced. It is off until governance has answered.</summary>
internal sealed partial class LanFollower(
    GatewayListener listener, GovernanceCalls governance, NodeCertificate certificate, IMeshNode node, NodeSleep sleep, TimeProvider time, ILogger<LanFollower> log,
    ServiceOutput? output = null) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private string? _said;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var revision = node.Revision; !node.IsGoverned;)
            revision = await node.WaitForChangeAsync(revision, stoppingToken);
        for (; ; await PauseAsync(stoppingToken))
        {
            var isOn = await IsOnAsync(stoppingToken);
            if (isOn == false && !listener.IsOpen && node.Configuration!.Machines is { Count: > 0 })
                Say("The mesh is closed to the network, so its paired machines are locked out. "
                    + "Start it with --lan, or open it under Machines in the console.");
            if (isOn != true || await OpenAsync(stoppingToken) is not { } announcement)
                continue;
            using var off = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            var responding = new MeshResponder(announcement, listener.Interfaces, OnInterfaces, time).RunAsync(off.Token);
            try
            {
                while (await IsOnAsync(stoppingToken) != false)
                    await PauseAsync(stoppingToken);
                listener.SetLan(false);
                _said = null;
            }
            finally
            {
                await off.CancelAsync();
                await responding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>An admin's order wakes the mesh, so a sleeping gateway misses none.</summary>
    private async Task PauseAsync(CancellationToken cancellationToken)
    {
        await sleep.Awake.WaitAsync(cancellationToken);
        await Task.Delay(PollInterval, time, cancellationToken);
    }

    /// <returns>Null if governance does not say.</returns>
    private async Task<bool?> IsOnAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (status, body) = await governance.GetAsync("pairing", cancellationToken);
            return status == HttpStatusCode.OK ? JsonSerializer.Deserialize(body, PairingJson.Default.PairingView)?.Lan : null;
        }
        catch (Exception fault) when (fault is HttpRequestException or TimeoutException or JsonException)
        {
            return null;
        }
    }

    private async Task<Announcement?> OpenAsync(CancellationToken cancellationToken)
    {
        try
        {
            var mesh = node.Configuration!.Mesh;
            var authority = MeshTrust.Of(await certificate.GetAsync(cancellationToken), mesh).Fingerprint;
            listener.SetLan(true);
            return new(mesh, authority, node.Name, listener.Port!.Value);
        }
        catch (AuthenticationException)
        {
            sleep.Wake();   // for the next try
        }
        catch (SocketException fault)
        {
            if (IsNews(fault.Message))
                LogNotOpened(listener.Port, fault.Message);
        }
        return null;
    }

    private void OnInterfaces(bool hasMulticast)
    {
        // Governance must hear the new address before it is put into a token.
        listener.NoteChange();
        sleep.Wake();
        var address = listener.LanAddress;
        Say(hasMulticast
            ? $"Machines on this network can join with `mesh join`, or with `mesh join {address}`."
            : $"The mesh cannot announce itself, because it has no network with multicast. Machines can join with `mesh join {address}`."
                + LocalNetworkPrivacy.Advice);
    }

    private void Say(string text)
    {
        // One line is enough for a person.
        if (IsNews(text) && node.Configuration!.Nodes.FirstOrDefault(other => other.Kind == NodeKind.Worker)?.Name == node.Name)
            output?.WriteLine(NoticeLine.Of(text));
    }

    private bool IsNews(string text) => Interlocked.Exchange(ref _said, text) != text;

    [LoggerMessage(LogLevel.Warning, "Machines cannot join on port {Port}: {Reason}. Free the port, or choose another with Mesh__Gateway__Port.")]
    private partial void LogNotOpened(int? port, string reason);
}
