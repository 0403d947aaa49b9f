using Mesh.Hub.Cache;
using Mesh.Hub.Names;

namespace Mesh.Hub.Tests;

public sealed class CacheTests : HubTest
{
    [Fact]
    public async Task Models_are_listed_by_the_names_that_people_type()
    {
        Assert.Empty(Models().List());
        Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);
        Hub.Add(Repository, "other/tiny.gguf", Size, seed: 2);
        var models = new[] { await PullAsync($"hf:{Repository}"), await PullAsync($"hf:{Repository}/other/tiny.gguf") };
        Assert.Equal([$"hf:{Repository}:Q4_K_M", $"hf:{Repository}/other/tiny.gguf"], models.Select(m => m.Name));
        Assert.Equal(models.OrderBy(m => m.Path), Models().List().OrderBy(m => m.Path));
    }

    [Fact]
    public async Task Removing_frees_what_nobody_else_needs()
    {
        Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);
        await PullAsync($"hf:{Repository}");
        await PullAgainAsync(new('f', 40), $"hf:{Repository}/tiny.gguf", Size);
        await File.WriteAllBytesAsync(Path.Combine(Blobs, "broken.incomplete"), new byte[7]);

        // Both files have the same bytes.
        Assert.Equal(7, Models().Remove(HubName.Parse($"hf:{Repository}:Q4_K_M")));
        Assert.Equal($"hf:{Repository}/tiny.gguf", Assert.Single(Models().List()).Name);
        Assert.Equal(Size, Models().Remove(HubName.Parse($"hf:{Repository}")));
        Assert.Null(Models().Remove(HubName.Parse($"hf:{Repository}")));
        Assert.Empty(Directory.GetDirectories(Cache, "models--*"));
    }

    [Fact]
    public async Task What_a_broken_download_left_can_be_removed_but_not_what_somebody_downloads_now()
    {
        var hash = Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);
        var folder = new RepositoryFolder(Cache, Repository);
        Directory.CreateDirectory(Blobs);
        await File.WriteAllBytesAsync(folder.Partial(hash), new byte[7]);
        using (LockFile.TryTake(folder.Lock(hash)))
            Assert.Null(Models().Remove(HubName.Parse($"hf:{Repository}")));
        Assert.Equal(7, Models().Remove(HubName.Parse($"hf:{Repository}")));
        Assert.False(Directory.Exists(folder.Folder));
    }

    [Fact]
    public async Task A_system_without_links_has_the_file_once()
    {
        var hash = Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);
        var folder = new RepositoryFolder(Cache, Repository);
        Directory.CreateDirectory(Blobs);
        await File.WriteAllBytesAsync(folder.Blob(hash), new byte[Size]);
        var snapshot = folder.SnapshotOf(Hub.Main);
        folder.Place(snapshot, "tiny-Q4_K_M.gguf", hash, (_, _) => throw new IOException("A required privilege is not held by the client."));
        Assert.Empty(Directory.GetFiles(Blobs));
        Assert.Equal(Size, new FileInfo(Assert.Single(Models().List()).Path).Length);
        Assert.Equal(Size, Models().Remove(HubName.Parse($"hf:{Repository}")));
        Assert.False(Directory.Exists(folder.Folder));
    }

    [Fact]
    public async Task Downloads_that_end_together_all_name_the_main_branch()
    {
        var folder = new RepositoryFolder(Cache, Repository);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Factory.StartNew(() =>
        {
            for (var i = 0; i < 100; i++)
                folder.SetRef("main", Hub.Main);
        }, TaskCreationOptions.LongRunning)));
        var main = Assert.Single(Directory.GetFiles(Path.Combine(folder.Folder, "refs")));
        Assert.Equal(("main", Hub.Main), (Path.GetFileName(main), await File.ReadAllTextAsync(main)));
    }

    private async Task PullAgainAsync(string commit, string name, int bytes)
    {
        Hub.Main = commit;
        Hub.Add(Repository, HubName.Parse(name).File!, bytes);
        await PullAsync(name);
    }
}
