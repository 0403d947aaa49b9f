using Mesh.Contracts.Experts;
using Microsoft.Extensions.Logging;

namespace Mesh.Runner;

public sealed partial class ModelRunner
{
    [LoggerMessage(LogLevel.Information, "Expert {Expert} is loaded: {MiB} MiB, in {Milliseconds:0} ms")]
    private partial void LogLoaded(ExpertId expert, long miB, double milliseconds);

    [LoggerMessage(LogLevel.Warning, "Memory limits the context of expert {Expert} to {Tokens} tokens. "
        + "Raise Mesh__Worker__MemoryBudget (now {Budget}), set Mesh__Inference__CacheType=q8_0, or use a smaller model.")]
    private partial void LogShortContext(ExpertId expert, int tokens, string budget);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} reads text, but no images: {Reason}")]
    private partial void LogProjectorRefused(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} failed to load: {Reason}")]
    private partial void LogRefused(ExpertId expert, string reason, Exception? fault);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} is unloaded")]
    private partial void LogUnloaded(ExpertId expert);

    [LoggerMessage(LogLevel.Error, "Unloading expert {Expert} failed")]
    private partial void LogUnloadFailed(ExpertId expert, Exception fault);

    [LoggerMessage(LogLevel.Warning, "The saved conversations of expert {Expert} could not be deleted: {Reason} Try `mesh cache clear`.")]
    private partial void LogCacheStays(ExpertId expert, string reason);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} has not been used on this worker for {Unused}")]
    private partial void LogOrphan(ExpertId expert, TimeSpan unused);

    [LoggerMessage(LogLevel.Warning, "Cancelling the steps that are still running after {Timeout}")]
    private partial void LogDrainTimedOut(TimeSpan timeout);

    [LoggerMessage(LogLevel.Information, "Stream of {Expert} opened by {Router}")]
    private partial void LogOpened(ExpertId expert, string router);

    [LoggerMessage(LogLevel.Information, "Stream of {Expert} to {Router} has ended")]
    private partial void LogClosed(ExpertId expert, string router);

    [LoggerMessage(LogLevel.Warning, "Stream of {Expert} closed, {Router} violated the protocol: {Fault}")]
    private partial void LogBroken(ExpertId expert, string router, string fault);
}
