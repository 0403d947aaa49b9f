using Mesh.Contracts.Experts;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools.Table;

internal static partial class TableLog
{
    [LoggerMessage(LogLevel.Information, "Expert {Expert} is ready on {Worker}")]
    public static partial void LogReady(this ILogger log, ReplicaId expert, string? worker);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} moves from {From} to {To}")]
    public static partial void LogMoved(this ILogger log, ReplicaId expert, string? from, string? to);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} was refused: {Reason}")]
    public static partial void LogRefused(this ILogger log, ReplicaId expert, string? reason);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} is unreachable: {Reason}")]
    public static partial void LogLost(this ILogger log, ReplicaId expert, string reason);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is away")]
    public static partial void LogAway(this ILogger log, ReplicaId expert);

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is not up yet: {Reason}")]
    public static partial void LogWaiting(this ILogger log, ReplicaId expert, string reason);

    [LoggerMessage(LogLevel.Debug, "The actor of {Expert} is not responding, but its stream is: {Reason}")]
    public static partial void LogUnwatched(this ILogger log, ReplicaId expert, string reason);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} was removed, but its worker is unreachable and will unload it later: {Reason}")]
    public static partial void LogNotRetired(this ILogger log, ReplicaId expert, string reason);

    [LoggerMessage(LogLevel.Error, "Failed to supervise {Expert}, will retry")]
    public static partial void LogFailed(this ILogger log, ReplicaId expert, Exception fault);
}
