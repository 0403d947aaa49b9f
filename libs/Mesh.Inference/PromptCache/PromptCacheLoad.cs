using Mesh.Inference.Native;

namespace Mesh.Inference.PromptCache;

/// <summary>An entry on its way from disk to the cells. Only the decode thread touches anything but the reading.</summary>
/// <param name="limit">Over once computing it would have taken as long.</param>
internal sealed class PromptCacheLoad(PromptCacheEntry entry, Task<NativeBlock?> reading, Task limit)
{
    public PromptCacheEntry Entry { get; } = entry;

    public Task<NativeBlock?> Reading { get; } = reading;

    /// <summary>The decode thread has taken the state, whether or not it is in the cells now.</summary>
    public bool IsOver { get; set; }

    /// <summary>Whether sessions that begin with it had better wait.</summary>
    public bool IsWorthWaiting => !IsOver && (Reading.IsCompleted || !limit.IsCompleted);

    /// <summary>The entry's file was of no use and is gone.</summary>
    public bool WasDropped { get; set; }
}
