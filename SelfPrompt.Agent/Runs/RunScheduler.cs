using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Runs;

/// <summary>Looks for news in each interval, and begins a run only if there is some.</summary>
internal sealed partial class RunScheduler(
    Runs runs, News news, AgentKeys keys, IOptions<SelfPromptOptions> options, TimeProvider time, ILogger<RunScheduler> logger)
    : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>The wall clock may jump, as after a suspend.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    /// <summary>A mesh that starts or stops is away for a moment: only a fault that lasts is logged, once.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(45);
    private long? _slot, _failingSince;
    private bool _isLogged;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!options.Value.Enabled || options.Value.Interval <= TimeSpan.Zero)
            return;
        while (true)
        {
            try
            {
                await BeginDueAsync(stoppingToken);
                (_failingSince, _isLogged) = (null, false);
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                _failingSince ??= time.GetTimestamp();
                if (!_isLogged && time.GetElapsedTime(_failingSince.Value) > Moment)
                {
                    _isLogged = true;
                    LogFailing(fault.Message);
                }
            }
            var untilDue = _slot is { } slot ? (slot + 1) * options.Value.Interval.Ticks - time.GetUtcNow().Ticks : 0;
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(untilDue, Period.Ticks, MaxPause.Ticks)), time, stoppingToken);
        }
    }

    /// <summary>At most one run in each interval; its id follows from the interval, so that a process that starts again begins no second one.</summary>
    private async Task BeginDueAsync(CancellationToken cancellationToken)
    {
        var slot = time.GetUtcNow().Ticks / options.Value.Interval.Ticks;
        if (slot == _slot)
            return;
        // Not in the moment of its first start: there is nothing to be seen of a mesh that nobody has asked yet.
        if (_slot is not null && await news.KindsAsync(cancellationToken) is { Length: > 0 } kinds)
        {
            try
            {
                LogDue((await runs.BeginDueAsync(Runs.IdOf(slot, keys.Member), kinds, cancellationToken)).Run);
            }
            catch (RunRefusedException refused)
            {
                LogNotBegun(refused.Message);
            }
        }
        _slot = slot;
    }

    [LoggerMessage(LogLevel.Information, "Started the scheduled run {Run}.")]
    private partial void LogDue(string run);

    [LoggerMessage(LogLevel.Information, "Skipped the scheduled run: {Why}")]
    private partial void LogNotBegun(string why);

    [LoggerMessage(LogLevel.Warning, "Failed to start the scheduled run; retrying: {Fault}")]
    private partial void LogFailing(string fault);
}
