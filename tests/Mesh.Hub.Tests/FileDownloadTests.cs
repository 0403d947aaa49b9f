using System.Security.Cryptography;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;

namespace Mesh.Hub.Tests;

/// <summary>Very large files, and file systems without links or locks.</summary>
public sealed class FileDownloadTests : HubTest
{
    private const string Name = $"hf:{Repository}";
    private string _hash = "";

    private RepositoryFolder Folder => new(Cache, Repository);

    [Fact]
    public async Task A_file_that_is_too_large_for_one_answer_comes_in_ranges()
    {
        AddModel();
        Hub.Store.MaxAnswerBytes = Size - 1;
        using var hub = new ModelHub(Settings(), Time) { AnswerBytes = Size - 1 };
        MustBeRight(await hub.PullAsync(HubName.Parse(Name)));
        Assert.Empty(Time.Pauses);
    }

    [Fact]
    public async Task One_that_the_hub_refuses_even_so_is_not_tried_for_ever()
    {
        AddModel();
        Hub.Store.MaxAnswerBytes = 0;
        using var hub = new ModelHub(Settings(), Time) { AnswerBytes = Size - 1 };
        var refused = await Assert.ThrowsAsync<HubException>(() => hub.PullAsync(HubName.Parse(Name)));
        Assert.Equal(HubFault.Denied, refused.Fault);
        Assert.Contains($"`hf download {Repository} tiny-Q4_K_M.gguf`", refused.Message);
    }

    [Fact]
    public async Task Without_links_two_who_want_the_same_file_share_one_download()
    {
        AddModel();
        var (gate, waits) = (new TaskCompletionSource(), new TaskCompletionSource());
        Hub.Store.Gate = gate.Task;
        using var hub = new ModelHub(Settings(), Time) { Link = Refuse };
        var both = Enumerable.Range(0, 2).Select(_ => hub.PullAsync(HubName.Parse(Name), new Heard(_ => waits.TrySetResult()))).ToArray();
        await waits.Task;
        gate.SetResult();
        Assert.All(await Task.WhenAll(both), MustBeRight);
        Assert.Single(Hub.Store.Requests);
        Assert.Empty(Directory.GetFiles(Blobs));

        FileSystemInfo Refuse(string path, string target)
        {
            using var free = LockFile.TryTake(Folder.Lock(_hash));
            Assert.Null(free);
            throw new IOException("A required privilege is not held by the client.");
        }
    }

    [Fact]
    public async Task A_note_of_the_main_branch_that_cannot_be_replaced_does_not_refuse_the_model()
    {
        AddModel();
        var refs = Directory.CreateDirectory(Path.Combine(Folder.Folder, "refs", "main")).Parent!;
        MustBeRight(await PullAsync(Name));
        Assert.Empty(refs.GetFiles());
    }

    [Fact]
    public async Task Another_writer_that_ignores_the_lock_damages_nothing()
    {
        AddModel();
        var hasWritten = false;
        MustBeRight(await PullAsync(Name, _ =>
        {
            if (hasWritten)
                return;
            hasWritten = true;
            using var other = new FileStream(Folder.Partial(_hash), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            other.Write(new byte[100]);
        }));
    }

    [Theory, InlineData(0), InlineData(60)]
    public async Task What_a_killed_download_left_is_used_and_then_deleted(int minutesAgo)
    {
        var bytes = RandomNumberGenerator.GetBytes(Size);
        _hash = Hub.Add(Repository, "tiny-Q4_K_M.gguf", bytes);
        Directory.CreateDirectory(Blobs);
        var left = Folder.Partial($"{_hash}.killed");
        await File.WriteAllBytesAsync(left, bytes[..1000]);
        File.SetLastWriteTimeUtc(left, Time.GetUtcNow().UtcDateTime.AddMinutes(-minutesAgo));
        MustBeRight(await PullAsync(Name));
        Assert.Equal("bytes=1000-", Assert.Single(Hub.Store.Requests).Range);
        Assert.Equal([_hash], Directory.GetFiles(Blobs).Select(Path.GetFileName));
    }

    private void AddModel() => _hash = Hub.Add(Repository, "tiny-Q4_K_M.gguf", Size);

    private void MustBeRight(CachedModel model) => Assert.Equal(_hash, Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(model.Path))));
}
