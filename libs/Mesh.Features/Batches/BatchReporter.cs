using Mesh.Contracts.Timing;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Tells governance of each batch that has ended, until that has it on disk. Governance notifies the receivers.</summary>
public sealed partial class BatchReporter(
    BatchStore batches, Database database, IMeshNode node, MeshApps apps, TimeProvider time, ILogger<BatchReporter> log)
    : SharedLoop(Interval, time, log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private readonly TimeProvider _time = time;
    private bool _hasStarted, _isDone, _hasLogged;

    /// <summary>Another router may have died before it told of a batch.</summary>
    protected override bool MayRest => _isDone && !database.IsShared;

    protected override async Task RoundAsync(CancellationToken stop)
    {
        for (var revision = node.Revision; !node.IsGoverned;)
            revision = await node.WaitForChangeAsync(revision, stop);
        // The first round leaves the processor to the start.
        if (!Interlocked.Exchange(ref _hasStarted, true))
        {
            batches.Ended += () => Wake();
            return;
        }
        try
        {
            for (_isDone = false; await batches.ListUntoldAsync(stop) is [_, ..] untold;)
                foreach (var batch in untold)
                    await TellAsync(batch, stop);
            (_isDone, _hasLogged) = (true, false);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            if (!Interlocked.Exchange(ref _hasLogged, true))
                LogNotTold(fault.Message);
        }
    }

    private async Task TellAsync(Batch batch, CancellationToken stop)
    {
        var (user, ended) = (batch.Sender.Name ?? UserIds.LocalName, new DateTimeOffset(batch.Ended!.Value, TimeSpan.Zero));
        var end = new BatchEnd(node.Configuration!.Mesh, node.Fleet?.Name ?? node.Name, batch.Id, batch.Status, user, batch.Total,
            batch.Completed, batch.Failed, ended.ToUnixTimeSeconds(), (int)((ended.Ticks - batch.Created) / TimeSpan.TicksPerSecond));
        using var deadline = new Deadline(Interval / 2, _time, stop);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{MeshApp.Governance.Address}/governance/notifications/batches");
        request.Content = new StringContent(node.Sign(SignedAct.TextOf(end))?.ToString() ?? throw new HttpRequestException("No key yet."));
        using var response = await apps.Client.SendAsync(request, deadline.Token);
        response.EnsureSuccessStatusCode();
        await batches.MarkToldAsync(batch.Id, stop);
    }

    [LoggerMessage(LogLevel.Information, "Failed to tell governance that a batch has ended, will retry: {Reason}")]
    private partial void LogNotTold(string reason);
}
