using System.Net;
using System.Net.Sockets;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Replicas;
using Mesh.Platform.Discovery;
using Mesh.Platform.Network;

namespace Mesh.Tool.Machines;

/// <summary>What <c>mesh join</c> does first if it has no token: a new machine pairs, and a joined one takes its mesh's new address.</summary>
/// <param name="address">As typed, or null.</param>
/// <param name="name">As typed, or null.</param>
internal sealed class JoinPairing(Terminal terminal, string? address, string? name)
{
    private const string OtherWays = "Type its address, as in `mesh join 192.168.1.10`, or use a token from `mesh invite`.";

    /// <summary>How the refusal of a revoked machine's return ends.</summary>
    private const string Revoked = " It needs an invitation.";

    /// <summary>Whether the machine only comes back as it was.</summary>
    public bool IsRejoin(JoinOptions options) => options.Token is null && address is null && name is null && MachineFolder.WasAdmittedIn(options.Folder);

    /// <summary>Prepares and runs the machine. One that was revoked before this start pairs again.</summary>
    /// <param name="run">Is called a second time after such a pairing.</param>
    public async Task JoinAsync(JoinOptions options, Func<JoinOptions, Task> run, CancellationToken cancellationToken)
    {
        options = await PrepareAsync(options, cancellationToken);
        try
        {
            await run(options);
        }
        catch (JoinRefusedException refused) when (options.Token is null && refused.Message.EndsWith(Revoked, StringComparison.Ordinal))
        {
            terminal.Say($"{refused.Message[..^Revoked.Length]} Pairing again.");
            await run(await PairAgainAsync(options, cancellationToken));
        }
    }

    /// <returns>The options to join with.</returns>
    public async Task<JoinOptions> PrepareAsync(JoinOptions options, CancellationToken cancellationToken)
    {
        if (options.Token is not null || IsRejoin(options))
            return options;
        try
        {
            using (var folder = MachineFolder.Open(options.Folder))
                if (folder is { WasAdmitted: true, Joined: var joined })
                {
                    if (name is not null && name != joined.Machine)
                        throw ToolException.Usage($"This machine has joined the mesh '{joined.Mesh}' as '{joined.Machine}'. "
                            + "To pair under another name, run `mesh leave` first.");
                    if (address is not null)
                        await new GatewayAddresses(folder, terminal.Clock, _ => { }).MoveAsync([address], cancellationToken);
                    return options;
                }
            return options with { Token = await PairAsync(options, cancellationToken) };
        }
        catch (HttpRequestException fault) when (fault.GetBaseException() is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain })
        {
            throw ToolException.Usage($"Invalid token or unknown host. A token from `mesh invite` begins with '{JoinToken.Prefix}'.");
        }
    }

    /// <param name="found">Null: this machine has no multicast.</param>
    internal async Task<FoundMesh> ChooseAsync(FoundMesh[]? found, CancellationToken cancellationToken)
    {
        if (found is null or [])
            throw new JoinRefusedException("This machine has not joined a mesh yet, and "
                + (found is null ? "cannot look for one, because it has no network with multicast."
                    : "found none on this network. The mesh must run with --lan, and the firewalls of both computers must allow mesh.")
                + $"{LocalNetworkPrivacy.Advice} {OtherWays}");
        if (found is [var only])
            return only;
        foreach (var (index, mesh) in found.Index())
            terminal.Say($"{index + 1}. '{mesh.Name}' at {mesh.Addresses[0]}");
        if (!terminal.IsInteractive)
            throw ToolException.Usage($"There are {found.Length} meshes. Choose one by its address, as in `mesh join {found[0].Addresses[0]}`.");
        while (true)
            if (int.TryParse(await terminal.AskAsync($"Which one (1 to {found.Length})?", cancellationToken), out var number) && number > 0 && number <= found.Length)
                return found[number - 1];
    }

    private async Task<JoinToken> PairAsync(JoinOptions options, CancellationToken cancellationToken)
    {
        var machine = name ?? JoinTarget.NameOf(Dns.GetHostName());
        Check(options, machine);
        if (address is null)
            terminal.Say($"Looking for a mesh on this network.");
        var chosen = address is null ? await ChooseAsync(await MeshBrowser.FindAsync(terminal.Clock, cancellationToken), cancellationToken) : null;
        var gateway = await GatewayProbe.FirstAsync(chosen?.Addresses ?? [address!], chosen?.Authority, terminal.Clock, cancellationToken);
        if (MachineFolder.LastResignation(options.Folder) is { } resignation)
            await Knocker.ResignAsync(gateway, resignation, terminal.Clock, cancellationToken);
        return await KnockAsync(gateway, machine, cancellationToken);
    }

    /// <summary>It keeps its mesh, its name, the models that its owner named, and the key that its memories belong to.</summary>
    private async Task<JoinOptions> PairAgainAsync(JoinOptions options, CancellationToken cancellationToken)
    {
        using var folder = MachineFolder.Open(options.Folder) ?? throw Admission.NotJoined(options.Folder);
        var gateway = await GatewayProbe.FirstAsync(folder.Joined.Gateways, folder.Joined.Authority, terminal.Clock, cancellationToken);
        if (options.Models is null && ServedModels.Recall(options.Folder) is { } models)
            options = options with { Models = models, Examples = options.Examples ?? ServedModels.RecallExamples(options.Folder) };
        return options with { Token = await KnockAsync(gateway, folder.Joined.Machine, cancellationToken) };
    }

    private async Task<JoinToken> KnockAsync(ProvedGateway gateway, string machine, CancellationToken cancellationToken)
    {
        terminal.Say($"Asking the mesh '{gateway.Mesh}' at {gateway.Address} to take this machine as '{machine}'.");
        var token = await Knocker.PairAsync(gateway, machine, Show, terminal.Clock, cancellationToken);
        await ConfirmAsync(cancellationToken);
        return token;
    }

    /// <summary>A false mesh can confirm by itself, so the person at this machine must confirm too.</summary>
    internal async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        if (terminal.IsInteractive && !await terminal.ConfirmAsync("A mesh has confirmed the digits. Was that you or your admin?", cancellationToken))
            throw new JoinRefusedException($"This machine has not joined, because that mesh may be a false one. {OtherWays}");
    }

    private void Show(string digits)
    {
        terminal.Say($"The digits are [bold]{digits}[/]. If the mesh shows others or none, press Ctrl+C.");
        terminal.Say($"An admin confirms them in the mesh's console, or with `mesh pair {digits}`. Add --own if this machine is yours.");
    }

    /// <summary>A typing mistake must show before an admin is asked.</summary>
    private static void Check(JoinOptions options, string machine)
    {
        if (!Machine.IsName(machine))
            throw ToolException.Usage($"--name must be {Machine.NameRule}");
        if (options.Models is not null)
            JoinedExperts.Name(machine, options.Models, options.BaseDirectory, options.Examples);
        else if (options.Examples is not null)
            throw ToolException.Usage(JoinOptions.ExamplesNeedModel);
    }
}
