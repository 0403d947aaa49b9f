using Mesh.Platform.Files;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Files;

public sealed class FileLockTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Lock => Path.Combine(_folder.Path, "lock");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void It_has_one_holder_until_that_lets_go()
    {
        Assert.False(FileLock.IsHeld(Lock));
        using (var first = FileLock.TryTake(Lock))
        {
            Assert.NotNull(first);
            Assert.Null(FileLock.TryTake(Lock));
            Assert.True(FileLock.IsHeld(Lock));
        }
        Assert.False(FileLock.IsHeld(Lock));
        using var second = FileLock.TryTake(Lock);
        Assert.NotNull(second);
    }

    [SkippableFact]
    public async Task A_lock_that_another_machine_holds_on_an_SMB_share_is_taken()
    {
        Assert.Null(await SmbShare.WhileLockedElsewhereAsync(() => FileLock.TryTake(Lock)));
        Assert.True(await SmbShare.WhileLockedElsewhereAsync(() => FileLock.IsHeld(Lock)));
    }
}
