using Dapr.Client;
using Governance.Workflows.Ledger;
using Governance.Workflows.Notifications.Messages;
using Governance.Workflows.Notifications.Receivers;
using Governance.Workflows.Settings;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Notifications;

/// <param name="Receiver">Such as <c>slack</c>, <c>slack-2</c> or <c>binding mail</c>; never its address.</param>
/// <param name="Cause">Why it failed.</param>
public sealed record ReceiverResult(string Receiver, bool Delivered, string? Cause);

/// <param name="Receivers">Empty if none is set.</param>
public sealed record NotifyTestAnswer(IReadOnlyList<ReceiverResult> Receivers);

/// <summary>Tells people of votes, halts and batches. Each receiver has its own <see cref="Outbox"/>, so none delays another.</summary>
internal sealed partial class Notifier : BackgroundService
{
    /// <summary>In the data folder. A backup leaves it out, because its files are named by hashes of secrets.</summary>
    private const string Folder = "notifications";

    private readonly GovernanceLedger _ledger;
    private readonly Wording _wording;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly string _folder;
    private readonly Dictionary<string, Outbox> _outboxes;

    public Notifier(
        ReceiverSettings settings, GovernanceLedger ledger, IOptions<ServiceOptions> options, IConfiguration configuration, IServiceProvider services,
        TimeProvider time, ILogger<Notifier> log)
    {
        (_ledger, _wording, _time, _log) = (ledger, new(settings.PublicUrl), time, log);
        _folder = Path.Combine(configuration["Mesh:Data"] is { Length: > 0 } data ? data : ".mesh", Folder);
        _outboxes = settings.Create(services.GetRequiredService<DaprClient>, time).Select(receiver => (Receiver: receiver, File: Path.Combine(_folder, $"{receiver.Key}.json")))
            .ToDictionary(one => one.File, one => new Outbox(one.Receiver, one.File, ledger, _wording, options.Value.Reminder, time, log));
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        ForgetRemoved();
        foreach (var outbox in _outboxes.Values)
            outbox.Open();
        return base.StartAsync(cancellationToken);
    }

    /// <exception cref="LedgerAwayException">Governance has not opened its ledger yet.</exception>
    public async Task<NotifyTestAnswer> TestAsync(CancellationToken cancellationToken)
    {
        var (mesh, now) = (_ledger.State.Configuration!.Mesh, _time.GetUtcNow());
        return new(await Task.WhenAll(_outboxes.Values.Select(async outbox =>
        {
            var attempt = await outbox.TestAsync(_wording.Test(mesh, now), cancellationToken);
            return new ReceiverResult(outbox.Name, attempt.Result == AttemptResult.Delivered, attempt.Cause);
        })));
    }

    /// <returns>False: not every receiver has it on disk.</returns>
    public bool Add(EndedBatch batch) => _outboxes.Values.Count(outbox => outbox.Add(batch)) == _outboxes.Count;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_outboxes.Values.Select(outbox => Task.Run(() => outbox.RunAsync(stoppingToken), stoppingToken)));

    /// <summary>A receiver that is set again later must not get all that happened meanwhile.</summary>
    private void ForgetRemoved()
    {
        try
        {
            if (Directory.Exists(_folder))
                foreach (var file in Directory.GetFiles(_folder, "*.json").Where(file => !_outboxes.ContainsKey(file)))
                    File.Delete(file);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogNotForgotten(fault.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot delete the state of a removed receiver: {Fault}")]
    private partial void LogNotForgotten(string fault);
}
