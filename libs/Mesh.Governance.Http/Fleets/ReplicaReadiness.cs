using System.Security.Authentication;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Fleets;

/// <summary>Fetches a replica's certificate before a request needs it, and says whether the replica is ready. A halted one is: the resume must reach it.</summary>
internal sealed partial class ReplicaReadiness(GovernedNode node, IServiceProvider services, TimeProvider clock, ILogger<ReplicaReadiness> log)
    : BackgroundService, IHealthCheck
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1), RenewalInterval = TimeSpan.FromMinutes(1);
    private volatile string? _fault;

    /// <summary>Null in a host that speaks no TLS.</summary>
    private NodeCertificate? Certificate => services.GetService<NodeCertificate>();

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        node.Refusal is { } refusal ? HealthCheckResult.Unhealthy(refusal)
        : Certificate is { IsHeld: false } ? HealthCheckResult.Unhealthy(_fault ?? "This replica is waiting for its certificate from governance.")
        : !node.KnowsMachines && node.Configuration!.Nodes.Any(n => n.Kind == NodeKind.Governance)
            ? HealthCheckResult.Unhealthy("This replica is waiting for the ledger's entries from governance.")
        : HealthCheckResult.Healthy($"A replica of the fleet '{node.Fleet?.Name}'{(node.IsHalted ? ", halted" : "")}."));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (Certificate is { } certificate)
        {
            var (revision, isFailed) = (node.Revision, false);
            try
            {
                if (node.Refusal is null)
                    await certificate.GetAsync(stoppingToken);
                _fault = null;
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                if (_fault is null)
                    LogNoCertificate(fault.Message);
                (_fault, isFailed) = (fault is AuthenticationException ? fault.Message : $"This replica has no certificate: {fault.Message}", true);
            }
            using var next = new Deadline(isFailed ? RetryInterval : RenewalInterval, clock, stoppingToken);
            await ((Task)node.WaitForChangeAsync(revision, next.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    [LoggerMessage(LogLevel.Warning, "This replica is not ready without a certificate; retrying: {Fault}")]
    private partial void LogNoCertificate(string fault);
}
