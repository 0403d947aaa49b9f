using System.Runtime.CompilerServices;
using Mesh.Contracts.Steps;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.PromptCache;

namespace Mesh.Runner.Experts;

/// <summary>Carries out each deletion once: in all models and stages of this process, and in its folder. Safe for concurrent use.</summary>
internal sealed class PromptDeleter(Func<InferenceOptions> options, TimeProvider time)
{
    private readonly ConditionalWeakTable<LlamaExpert, object?> _experts = [];
    private readonly DateTimeOffset _started = time.GetUtcNow();
    private readonly SemaphoreSlim _turn = new(1);
    private HashSet<PromptDeletion> _done = [];

    /// <summary>It does not keep the expert alive.</summary>
    public LlamaExpert Track(LlamaExpert expert)
    {
        _experts.Add(expert, null);
        return expert;
    }

    /// <inheritdoc cref="IExpertLoader.DeletePromptsAsync"/>
    public async Task<int> DeleteAsync(PromptDeletions deletions, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var count = 0;
            foreach (var deletion in deletions.All.Take(PromptDeletions.MaxCount).Where(one => !_done.Contains(one)))
            {
                count += await DeleteAsync(deletion, cancellationToken);
                _done.Add(deletion);
            }
            // Gateways may have lists of different ages, so this keeps more than the last one.
            if (_done.Count > 2 * PromptDeletions.MaxCount)
                _done = [.. deletions.All.Take(PromptDeletions.MaxCount)];
            return count;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<int> DeleteAsync(PromptDeletion deletion, CancellationToken cancellationToken)
    {
        // A folder may still have files from before the cache was turned off.
        var folder = options() is { PromptCacheFolder: { Length: > 0 } path } now && (now.PromptCacheBytes > 0 || Directory.Exists(path))
            ? new PromptCacheFolder(path, time)
            : null;
        // The user's keys may still work, and a restart must not take what they have saved since.
        if (folder?.FindDone(deletion) < _started)
            return 0;
        await Task.WhenAll(_experts.Select(entry => entry.Key.ForgetAsync(deletion.Owner))).WaitAsync(cancellationToken);
        return folder?.Delete(deletion) ?? 0;
    }
}
