using Mesh.Governance.Http.Fleets;
using Mesh.Governance.Members;
using Mesh.Ledger.Witnesses;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Nodes;

/// <summary>
/// Lets a witness sign whose key came from a secret and whose disk is new. It cannot know whether that key has signed before.
/// So it asks enough others that one of them is in every quorum, and goes on from the largest tree that they have signed.
/// </summary>
internal sealed partial class WitnessRecovery(GovernedNode node, WitnessCalls calls, TimeProvider clock, ILogger<WitnessRecovery> log) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private string? _lastFault;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, clock);
        for (var isDone = !node.NeedsRecovery; !isDone && await timer.WaitForNextTickAsync(stoppingToken);)
            isDone = await TryAsync(stoppingToken);
    }

    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        if (node.Configuration is not { } configuration)
            return false;
        var urls = calls.Addresses(configuration, withUnknown: false).ToDictionary();
        MeshNode[] others = [.. configuration.Nodes.Where(other => other.Name != node.Name)];
        var answers = await Task.WhenAll(others.Select(other => AskAsync(other, urls.GetValueOrDefault(other.Name), cancellationToken)));
        if (answers.Count(answer => answer is not null) < Math.Min(others.Length, configuration.Nodes.Count - configuration.Witnesses.Quorum + 1))
            return Fail($"It has no answer from {string.Join(", ", others.Where((_, i) => answers[i] is null).Select(other => other.Name))}.");
        var last = answers.Where(answer => answer?.Size > 0).MaxBy(answer => answer!.Size);
        try
        {
            node.Recover(last);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return Fail(fault.Message);
        }
        LogRecovered(node.Name, last?.Size ?? 0);
        return true;
    }

    private async Task<Witnessed?> AskAsync(MeshNode witness, Uri? url, CancellationToken cancellationToken)
    {
        var nonce = WitnessedNote.NewNonce();
        try
        {
            return url is null ? null : WitnessedNote.Verify(await calls.WitnessedAsync(url, nonce, cancellationToken), witness, node.Genesis!, nonce);
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or TimeoutException or NodeRefusedException or FormatException)
        {
            return null;
        }
    }

    private bool Fail(string fault)
    {
        if (fault != _lastFault)
            LogWaiting(node.Name, fault);
        _lastFault = fault;
        return false;
    }

    [LoggerMessage(LogLevel.Warning, "The witness '{Node}' has a new disk, and does not sign yet. {Fault}")]
    private partial void LogWaiting(string node, string fault);

    [LoggerMessage(LogLevel.Information, "The witness '{Node}' has a new disk. It signs from {Size} entries on, as far as the others have come.")]
    private partial void LogRecovered(string node, long size);
}
