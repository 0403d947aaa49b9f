using System.Net.Security;
using System.Security.Authentication;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Members;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary><see cref="TransportKind.Direct"/>: the actor says where the expert lives and signs the ticket.</summary>
internal sealed class DirectTransport(
    IExpertActors actors, ExpertMetrics metrics, IOptions<RegistryOptions> options, TimeProvider time, ILogger<DirectExpertChannel> logger, ISessionRecorder? audits = null,
    NodeCertificate? certificate = null, IdlePace? pace = null) : IExpertTransport
{
    public async Task<IExpertConnection> ConnectAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        var admission = await actors.AdmitAsync(new(status.Id), cancellationToken);
        var tls = admission.StreamUrl.StartsWith(Uri.UriSchemeHttps + ":", StringComparison.Ordinal) && certificate is not null ? await DialAsync(status.Id, certificate, cancellationToken) : null;
        return await DirectExpertChannel.OpenAsync(
            status.Id, admission, options.Value.CallTimeout, metrics, time, logger, cancellationToken, audits?.RecordsOf(status.Id), tls, pace?.IdleBeats ?? 1);
    }

    private static async Task<SslClientAuthenticationOptions> DialAsync(ExpertId expert, NodeCertificate certificate, CancellationToken cancellationToken)
    {
        try
        {
            return await certificate.DialAsync(NodeKind.Worker, cancellationToken);
        }
        catch (AuthenticationException fault)
        {
            throw new ExpertUnreachableException(expert, $"Its worker is on another machine and requires a certificate. {fault.Message}", fault);
        }
    }
}

/// <summary><see cref="TransportKind.Actor"/>.</summary>
internal sealed class ActorTransport(IExpertActors actors, ExpertMetrics metrics, ILogger<ActorExpertChannel> logger) : IExpertTransport
{
    public Task<IExpertConnection> ConnectAsync(ExpertStatus status, CancellationToken cancellationToken) =>
        Task.FromResult<IExpertConnection>(new ActorExpertChannel(new(status.Id), actors, metrics, logger));
}

/// <summary>The transport that the settings name. A machine that joined always gets a stream: a gateway hands on nothing else.</summary>
internal sealed class ChosenTransport(DirectTransport direct, ActorTransport actor, IOptions<RegistryOptions> options) : IExpertTransport
{
    public Task<IExpertConnection> ConnectAsync(ExpertStatus status, CancellationToken cancellationToken) =>
        options.Value.Transport == TransportKind.Actor && MachineModel.MachineOf(status.Model!.ModelPath) is null
            ? actor.ConnectAsync(status, cancellationToken)
            : direct.ConnectAsync(status, cancellationToken);
}

/// <summary>While this node may not speak no connection is opened: workers would refuse it.</summary>
internal sealed class GovernedTransport(IExpertTransport inner, IMeshNode node) : IExpertTransport
{
    public bool IsSuspended => !node.MaySpeak;

    public async Task<IExpertConnection> ConnectAsync(ExpertStatus status, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; !node.MaySpeak;)
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
        return await inner.ConnectAsync(status, cancellationToken);
    }
}
