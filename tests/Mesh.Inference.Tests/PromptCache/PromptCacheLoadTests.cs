using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Tests.PromptCache;

public sealed class PromptCacheLoadTests
{
    private static readonly PromptCacheEntry Entry = new("", new([1], new()));

    [Fact]
    public void Sessions_wait_no_longer_than_computing_would_take()
    {
        var (reading, limit) = (new TaskCompletionSource<NativeBlock?>(), new TaskCompletionSource());
        var load = new PromptCacheLoad(Entry, reading.Task, limit.Task);
        Assert.True(load.IsWorthWaiting);
        limit.SetResult();
        Assert.False(load.IsWorthWaiting);
        reading.SetResult(null);
        Assert.True(load.IsWorthWaiting);   // for a moment
        load.IsOver = true;
        Assert.False(load.IsWorthWaiting);
    }
}
