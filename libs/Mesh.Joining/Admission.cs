using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Local;
using Mesh.Joining.Replicas;

namespace Mesh.Joining;

/// <summary>Uses an invitation without serving models, so that a later <see cref="JoinedWorker"/> needs none.</summary>
public static class Admission
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2), ResignTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Without a token it only checks that the machine has joined before. Without models it fetches those that the mesh needs.</summary>
    /// <exception cref="JoinRefusedException">The mesh does not let it in, or it has neither joined nor a token.</exception>
    /// <exception cref="HttpRequestException">No gateway is reached.</exception>
    /// <exception cref="InvalidDataException">The folder is another mesh's, or damaged.</exception>
    public static async Task EnsureAsync(JoinOptions options, Action<string> say, CancellationToken cancellationToken)
    {
        JoinedWorker.RefuseOldSettings(options);
        if (options.Token is not { } token)
        {
            if (!MachineFolder.WasAdmittedIn(options.Folder))
                throw NotJoined(options.Folder);
            return;
        }
        var specs = options.Models is null ? null : JoinedExperts.Name(token.Machine, options.Models, options.BaseDirectory, options.Examples);
        using var folder = MachineFolder.Make(options.Folder, token);
        var clock = new MeshClock(TimeProvider.System);
        using var identity = IdentityOf(folder);
        using var entrance = new Entrance(folder, new(token.Mesh, token.Authority), identity, clock, say);
        using var timeout = new Deadline(Timeout, clock, cancellationToken);
        try
        {
            var facts = await entrance.ReachAsync(isNew: true, timeout.Token);
            if (specs is null && !options.DefersFetch)
                await JoinedWorker.FetchAsync(options, folder.Joined, entrance, facts, MayAskAsync, say, timeout.Token, cancellationToken);
            else
                await entrance.JoinAsync([.. specs?.Select(spec => spec.Id) ?? [ExpertId.Parse(token.Machine)]], token, timeout.Token);
            new Membership(facts) { Door = await MachineDoor.AskAsync(entrance, clock, cancellationToken) }.Write(options.Folder);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HttpRequestException($"The mesh did not answer within {Timeout.TotalSeconds:0} s.");
        }

        async Task<bool> MayAskAsync() => await MachineDoor.AskAsync(entrance, clock, timeout.Token) is { MayAsk: true };
    }

    /// <summary>
    /// Tells the mesh that this machine has left, within 5 seconds. Call it after the machine has stopped,
    /// and before <see cref="MachineFolder.EndMembership"/>.
    /// </summary>
    /// <returns>True: the mesh no longer lists the machine. False: it may do so until a member runs <c>mesh revoke</c>.</returns>
    public static async Task<bool> ResignAsync(string folder, CancellationToken cancellationToken)
    {
        var time = TimeProvider.System;
        using var timeout = new Deadline(ResignTimeout, time, cancellationToken);
        try
        {
            using var machine = MachineFolder.Open(folder);
            if (machine is null)
                return false;
            var gateway = await GatewayProbe.FirstAsync(machine.Joined.Gateways, machine.Joined.Authority, time, timeout.Token);
            return await Knocker.ResignAsync(gateway, machine.SignResignation(), time, timeout.Token);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException or InvalidDataException or IOException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    public static JoinRefusedException NotJoined(string folder) =>
        new($"This machine has not joined a mesh yet (see {folder}). Ask a member to create a token with `mesh invite`.");

    internal static TlsIdentity IdentityOf(MachineFolder folder) => new(Path.Combine(folder.Folder, "nodes", folder.Joined.Machine, "tls.pem"));
}
