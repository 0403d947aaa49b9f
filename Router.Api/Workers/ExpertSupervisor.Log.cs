using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

internal sealed partial class ExpertSupervisor
{
    [LoggerMessage(LogLevel.Information, "Expert {Expert} is ready on {Worker}")]
    private partial void LogReady(ExpertId expert, string? worker);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} moves from {From} to {To}")]
    private partial void LogMoved(ExpertId expert, string? from, string? to);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} was refused: {Reason}")]
    private partial void LogRefused(ExpertId expert, string? reason);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} is unreachable: {Reason}")]
    private partial void LogLost(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is away")]
    private partial void LogAway(ExpertId expert);

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is not up yet: {Reason}")]
    private partial void LogWaiting(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Error, "Failed to supervise {Expert}, will retry")]
    private partial void LogFailed(ExpertId expert, Exception fault);
}
