using System.Net.Security;
using System.Security.Authentication;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Members;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>Opens connections to ready replicas.</summary>
/// <param name="replicas">How many the mesh has now.</param>
public sealed class ExpertTransport(
    IRunners runners, ActorWorkers actors, Func<int> replicas, ExpertMetrics metrics, IOptions<RegistryOptions> options, TimeProvider time,
    ILoggerFactory loggers, ISessionRecorder? audits = null, NodeCertificate? certificate = null)
{
    /// <param name="isRelayed">It goes on through a gateway, which hands on nothing but a stream.</param>
    /// <param name="fleetExpert">Its expert, if it runs on a fleet. People have admitted that fleet, so it is not audited.</param>
    /// <exception cref="ExpertUnreachableException">The connection could not be opened.</exception>
    public async Task<IExpertConnection> ConnectAsync(
        ReplicaId replica, bool isRelayed, CancellationToken cancellationToken, ExpertId? fleetExpert = null)
    {
        var pace = new IdlePace(replicas());
        if (runners.Of(replica) is ILocalRunner local)
            return await OpenAsync(local.OpenStepsAsync, pace.LocalIdleBeats);
        if (options.Value.Transport == TransportKind.Actor && !isRelayed)
            return new ActorExpertChannel(replica, actors, metrics, time, loggers.CreateLogger<ActorExpertChannel>());
        var admission = await actors.AdmitAsync(replica, cancellationToken);
        var needsTls = admission.StreamUrl.StartsWith(Uri.UriSchemeHttps + ":", StringComparison.Ordinal);
        var tls = needsTls && certificate is not null ? await DialAsync(replica.Name, certificate, cancellationToken) : null;
        var isLocal = !isRelayed && Uri.TryCreate(admission.StreamUrl, UriKind.Absolute, out var url) && url.IsLoopback;
        return await OpenAsync(new StreamOpener(admission, tls).OpenAsync, isLocal ? pace.LocalIdleBeats : pace.IdleBeats);

        Task<DirectExpertChannel> OpenAsync(Func<StreamRequest, CancellationToken, Task<OpenedStream>> open, int idleBeats) =>
            DirectExpertChannel.OpenAsync(replica.Name, open, options.Value.CallTimeout, fleetExpert is { } name ? metrics.Under(name) : metrics, time,
                loggers.CreateLogger<DirectExpertChannel>(), cancellationToken, fleetExpert is null ? audits?.RecordsOf(replica.Name) : null, idleBeats);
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
