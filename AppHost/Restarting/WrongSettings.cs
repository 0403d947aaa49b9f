using Mesh.Contracts.Settings;
using Microsoft.Extensions.Hosting;

namespace AppHost.Restarting;

/// <summary>A service that ended because a setting is wrong would do so for ever: the mesh ends too, with what the service said.</summary>
internal sealed class WrongSettings(ResourceLoggerService logs, IHostApplicationLifetime life, TimeProvider time)
{
    private static readonly TimeSpan LinesLimit = TimeSpan.FromSeconds(5);
    private string? _fault;

    public async Task EndAsync(string resource, string resourceId)
    {
        if (Interlocked.CompareExchange(ref _fault, $"A setting of {resource} is invalid. Run with --verbose to see its log.", null) is not null)
            return;
        try
        {
            // Its last lines may come after the news of its end.
            using var limit = new CancellationTokenSource(LinesLimit, time);
            await foreach (var batch in logs.WatchAsync(resourceId).WithCancellation(limit.Token))
                if (batch.Select(line => TextOf(line.Content)).OfType<string>().ToArray() is { Length: > 0 } said)
                {
                    _fault = string.Join(Environment.NewLine, said);
                    break;
                }
        }
        catch (OperationCanceledException)
        {
            // It said nothing.
        }
        life.StopApplication();
    }

    /// <exception cref="DistributedApplicationException">There was one.</exception>
    public void Throw()
    {
        if (_fault is { } fault)
            throw new DistributedApplicationException(fault);
    }

    /// <summary>Aspire puts the time before each line.</summary>
    private static string? TextOf(string line) =>
        line.IndexOf(SettingException.LinePrefix, StringComparison.Ordinal) is >= 0 and < 40 and var at ? line[(at + SettingException.LinePrefix.Length)..] : null;
}
