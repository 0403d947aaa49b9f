using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting.MeshModels;

/// <summary>Shows a model's state and log in the dashboard. One caller at a time.</summary>
internal sealed partial class ModelReport(MeshModelResource model, IServiceProvider services)
{
    private const string Reason = "Reason", Device = "Device", Context = "Context length", Quantization = "Quantization";

    private readonly ResourceNotificationService _notifications = services.GetRequiredService<ResourceNotificationService>();
    private readonly ResourceLoggerService _logs = services.GetRequiredService<ResourceLoggerService>();
    private ModelState _state = ModelState.Waiting;
    private Expert? _expert;
    private long _loggedTenths = -1;

    public bool IsRunning => _state == ModelState.Running;

    public bool HasFault => _state.IsFault;

    private ILogger Log => _logs.GetLogger(model);

    public async Task ShowAsync(ModelState state, Expert? expert = null)
    {
        if (state == _state && expert == _expert)
            return;
        if (state != _state)
            Say(state);
        var (wasRunning, now) = (IsRunning, services.GetRequiredService<TimeProvider>().GetUtcNow().UtcDateTime);
        (_state, _expert) = (state, expert);
        ResourcePropertySnapshot[] details =
        [
            new(Reason, state.IsFault ? state.Detail : null) { IsHighlighted = true }, new(Device, expert?.Device),
            new(Context, expert?.Model?.ContextLength), new(Quantization, expert?.Model?.Quantization),
        ];
        await _notifications.PublishUpdateAsync(model, snapshot => snapshot with
        {
            State = new(state.Text, state.Style),
            StartTimeStamp = IsRunning && !wasRunning ? now : snapshot.StartTimeStamp,
            Properties =
            [
                .. snapshot.Properties.Where(old => details.All(detail => detail.Name != old.Name)),
                .. details.Where(detail => detail.Value is not null),
            ],
        });
    }

    /// <summary>The state has every percent, and the log every tenth. During an update the old file answers, so the state stays.</summary>
    public async Task ShowAsync(PullStep step)
    {
        // The mesh also reports the size of a file that was never downloaded.
        if (model.FilePath is not null)
            return;
        if (step.Total == 0)
        {
            _loggedTenths = -1;
            LogLine(Log, step.Status == "pulling manifest" ? $"Looking for {model.Model}." : step.Status);
            return;
        }
        if (10 * step.Completed / step.Total is var tenths && tenths != _loggedTenths)
        {
            _loggedTenths = tenths;
            LogLine(Log, string.Create(CultureInfo.InvariantCulture, $"{step.Completed / 1e6:N1} of {step.Total / 1e6:N1} MB are here."));
        }
        if (!IsRunning)
            await ShowAsync(step.Completed < step.Total ? ModelState.Downloading((double)step.Completed / step.Total) : ModelState.Loading);
    }

    public void SayUpdateFailed(string cause) => LogFault(Log, model.Name, cause);

    /// <summary>Whoever waits would show only "Waiting", so a fault goes to their logs too, and to the terminal.</summary>
    private void Say(ModelState state)
    {
        if (state.Detail is null)
            return;
        if (!state.IsFault)
        {
            LogLine(Log, state.Detail);
            return;
        }
        var waiters = services.GetRequiredService<DistributedApplicationModel>().Resources
            .Where(resource => resource.Annotations.OfType<WaitAnnotation>().Any(wait => wait.Resource == model));
        foreach (var log in waiters.Select(_logs.GetLogger).Append(Log).Append(services.GetRequiredService<ILogger<MeshModelResource>>()))
            LogFault(log, model.Name, state.Detail);
    }

    [LoggerMessage(LogLevel.Information, "{Line}")]
    private static partial void LogLine(ILogger log, string? line);

    [LoggerMessage(LogLevel.Error, "Model '{Resource}': {Cause}")]
    private static partial void LogFault(ILogger log, string resource, string cause);
}
