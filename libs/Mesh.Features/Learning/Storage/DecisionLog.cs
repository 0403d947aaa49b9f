using System.Threading.Channels;
using Mesh.Features.Learning.Settings;
using Mesh.Learning.Choices;
using Mesh.Serving.Answers;
using Mesh.Store;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Storage;

/// <summary>
/// The decisions of recent answers, for feedback that comes later, also to another router or after a restart. They are written behind the answer, which does not wait:
/// what a dying router has not written yet, feedback can teach nothing about.
/// </summary>
public sealed partial class DecisionLog(
    [FromKeyedServices(IStateStore.Learning)] IStateStore store, IOptions<LearningOptions> options, TimeProvider time, ILogger<DecisionLog> log)
    : BackgroundService
{
    private const int MaxInMemory = 2048, MaxInOneWrite = 128;

    /// <summary>Answers that end within this time are one write.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan LastWrite = TimeSpan.FromSeconds(2);

    private readonly BoundedMap<(Decision Decision, DateTimeOffset At)> _recent = new(MaxInMemory);
    private readonly Channel<KeyValuePair<string, Decision>> _unwritten =
        Channel.CreateBounded<KeyValuePair<string, Decision>>(new BoundedChannelOptions(MaxInMemory) { FullMode = BoundedChannelFullMode.DropOldest });
    private readonly List<KeyValuePair<string, Decision>> _writing = [];
    private (long Number, int Decisions) _hour;
    private bool _isFailing;

    public void Add(string answer, Decision decision)
    {
        var now = time.GetUtcNow();
        var hour = now.UtcTicks / TimeSpan.TicksPerHour;
        lock (_recent)
        {
            _recent.Set(answer, (decision, now));
            _hour = (hour, _hour.Number == hour ? _hour.Decisions + 1 : 1);
            if (_hour.Decisions > options.Value.DecisionsPerHour)
                return;
        }
        _unwritten.Writer.TryWrite(new(KeyOf(answer), decision));
    }

    /// <summary>Null: no router of this member gave such an answer within <see cref="LearningOptions.FeedbackWindow"/>.</summary>
    /// <exception cref="StateStoreException">The store does not answer.</exception>
    public async Task<Decision?> FindAsync(string answer, CancellationToken cancellationToken)
    {
        if (!AnswerPlan.IsId(answer))
            return null;
        if (await LookAsync(answer, cancellationToken) is { } known)
            return known;
        // A program's check comes at once, and the router that answered may not have written it yet.
        await Task.Delay(5 * Gathering, time, cancellationToken);
        return await LookAsync(answer, cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (await _unwritten.Reader.WaitToReadAsync(stoppingToken))
        {
            do
            {
                await Task.Delay(_isFailing ? 10 * Gathering : Gathering, time, stoppingToken);
                await WriteAsync(stoppingToken);
            }
            while (_isFailing);
        }
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        // A sidecar that has gone before its router must not hold up the stop.
        using var deadline = new CancellationTokenSource(LastWrite, time);
        await WriteAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Decision?> LookAsync(string answer, CancellationToken cancellationToken)
    {
        lock (_recent)
            if (_recent.Values.TryGetValue(answer, out var recent))
                return time.GetUtcNow() - recent.At <= options.Value.FeedbackWindow ? recent.Decision : null;
        return (await store.ReadAsync<Decision>(KeyOf(answer), cancellationToken)).Value;
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (Take())
            {
                await store.PutAsync(_writing, options.Value.FeedbackWindow, cancellationToken);
                _writing.Clear();
                _isFailing = false;
            }
        }
        catch (StateStoreException fault)
        {
            if (!_isFailing)
                LogUnwritten(fault.Message);
            _isFailing = true;
        }
    }

    /// <summary>What a write that failed has left is part of the next.</summary>
    private bool Take()
    {
        while (_writing.Count < MaxInOneWrite && _unwritten.Reader.TryRead(out var decision))
            _writing.Add(decision);
        return _writing.Count > 0;
    }

    private static string KeyOf(string answer) => "decision-" + answer;

    [LoggerMessage(LogLevel.Warning, "Failed to store the latest answers, so only this router can learn from their ratings: {Reason}")]
    private partial void LogUnwritten(string reason);
}
