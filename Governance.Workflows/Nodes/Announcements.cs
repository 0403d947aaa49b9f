using Dapr.Client;
using Governance.Workflows.Settings;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Governance.Workflows.Nodes;

/// <summary>What is told to whoever listens; a loss is repaired elsewhere, so a broker that is down stops nothing.</summary>
internal sealed partial class Announcements(DaprClient dapr, IOptions<ServiceOptions> options, TimeProvider time, ILogger<Announcements> log)
{
    public const string RemindersTopic = "governance-reminders", HaltTopic = "mesh-halt";

    public Task RemindAsync(string proposal, IReadOnlyList<string> waiting, bool isEscalated, CancellationToken cancellationToken) =>
        PublishAsync(RemindersTopic, new { proposal, waiting_for = waiting, escalated = isEscalated }, cancellationToken);

    public Task HaltAsync(string note, CancellationToken cancellationToken) => PublishAsync(HaltTopic, new { note }, cancellationToken);

    private async Task PublishAsync<T>(string topic, T message, CancellationToken cancellationToken)
    {
        try
        {
            await new SidecarDeadline(options.Value.NodeTimeout, time).RunAsync(token => dapr.PublishEventAsync(options.Value.PubSub, topic, message, token), cancellationToken);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotPublished(topic, fault.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to publish to the topic {Topic}: {Fault}")]
    private partial void LogNotPublished(string topic, string fault);
}
