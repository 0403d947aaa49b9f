namespace Mesh.Inference.PromptCache;

/// <summary>An entry of the prompt cache that is on disk, or on its way there.</summary>
internal sealed class PromptCacheEntry(string path, PromptCacheHead head)
{
    private volatile bool _isOnDisk;

    public string Path { get; } = path;

    public PromptCacheHead Head { get; } = head;

    /// <summary>When its file was last marked as used, as a timestamp.</summary>
    public long LastTouch { get; set; }

    public bool IsOnDisk
    {
        get => _isOnDisk;
        set => _isOnDisk = value;
    }
}
