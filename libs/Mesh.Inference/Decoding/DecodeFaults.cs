using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>
/// What follows a failed decode in any context of an expert. The context is made anew, because Metal refuses all later decodes in it.
/// If the new one fails too, the expert is broken. Safe for concurrent use.
/// </summary>
/// <param name="onBroken">Called once, before <see cref="Broken"/> completes.</param>
internal sealed partial class DecodeFaults(Action onBroken, TimeProvider time, ILogger logger)
{
    /// <summary>Failures that are further apart count as separate accidents.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private readonly TaskCompletionSource<string> _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<object, long> _failed = [];

    /// <summary>Completes with the reason, as a sentence.</summary>
    public Task<string> Broken => _broken.Task;

    /// <param name="owner">Of the context. Each is counted apart, since one shortage of memory may hit them all.</param>
    /// <returns>False: the expert is broken, and the context must not be used.</returns>
    public bool TryRenew(object owner, Action renew)
    {
        lock (_failed)
        {
            if (Broken.IsCompleted)
                return false;
            if (_failed.TryGetValue(owner, out var last) && time.GetElapsedTime(last) < Memory)
                return Break("A decode failed again in a new context.");
            _failed[owner] = time.GetTimestamp();
            LogRenewed(logger);
            try
            {
                renew();
                return true;
            }
            catch (ModelLoadException fault)
            {
                return Break($"A decode failed, and then {fault.Message}");
            }
        }
    }

    private bool Break(string reason)
    {
        LogBroken(logger, reason);
        onBroken();
        _broken.SetResult(reason);
        return false;
    }

    [LoggerMessage(EventId = 25, Level = LogLevel.Warning, Message = "A decode failed. The model reads its texts again in a new context.")]
    private static partial void LogRenewed(ILogger logger);

    [LoggerMessage(EventId = 26, Level = LogLevel.Error, Message = "{Reason} The model must be loaded again.")]
    private static partial void LogBroken(ILogger logger, string reason);
}
