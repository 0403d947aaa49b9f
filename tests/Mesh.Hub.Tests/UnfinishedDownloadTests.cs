using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Testing;

namespace Mesh.Hub.Tests;

public sealed class UnfinishedDownloadTests : HubTest
{
    private const string Name = $"hf:{Repository}";
    private const int Half = Size / 2;

    private UnfinishedDownloads Downloads => new(Settings(), TimeProvider.System);

    [Theory, InlineData(Name), InlineData("hf.co/ada/tiny-gguf:q8_0"), InlineData($"{Name}/tiny-Q8_0-00001-of-00002.gguf")]
    public async Task A_running_download_is_listed_and_any_of_its_names_stops_and_deletes_all_of_it(string name)
    {
        foreach (var (seed, file) in new[] { "mmproj-F16.gguf", "tiny-Q8_0-00001-of-00002.gguf", "tiny-Q8_0-00002-of-00002.gguf" }.Index())
        {
            Hub.Add(Repository, file, Size, seed);
            Hub.Store.Troubles.Enqueue(seed < 2 ? new() : new() { BytesSent = Half, IsSilent = true });
        }
        var pull = PullAsync(Name, _ => Signals.Raise());
        await Signals.UntilAsync(() => Downloads.List() is [(Name, 5 * Half, 3 * Size)]);
        Assert.Equal(5 * Half, await Downloads.RemoveAsync(HubName.Parse(name), default));
        Assert.Contains("was removed", (await Assert.ThrowsAsync<HubException>(() => pull)).Message);
        Assert.Empty(Directory.GetDirectories(Cache, "models--*"));
    }

    [Fact]
    public async Task Other_quantizations_stay_whether_they_are_whole_or_not()
    {
        foreach (var (seed, file) in new[] { "mmproj-F16.gguf", "tiny-Q8_0.gguf", "tiny-Q4_K_M.gguf", "tiny-Q2_K.gguf" }.Index())
            Hub.Add(Repository, file, Size, seed);
        await PullAsync($"{Name}:Q8_0");
        await InterruptAsync(Name, Size + Half);
        await InterruptAsync($"{Name}:Q2_K", Size + Half);
        Assert.Equal(Half, await Downloads.RemoveAsync(HubName.Parse(Name), default));
        Assert.Equal(2 * Size, Models().Remove(HubName.Parse($"{Name}:Q8_0")));
        Assert.Equal([new($"{Name}:Q2_K", Half, 2 * Size)], Downloads.List());
    }

    [Fact]
    public async Task The_part_of_a_file_that_the_hub_has_replaced_is_deleted()
    {
        Hub.Add(Repository, "tiny.gguf", Size);
        await InterruptAsync(Name, Half);
        var next = Hub.Add(Repository, "tiny.gguf", Size, 2);
        await PullAsync(Name);
        Assert.Equal([next], Directory.GetFiles(Blobs).Select(Path.GetFileName));
    }

    [Theory, InlineData(""), InlineData("{}"), InlineData("""{"Name":"hf:a/b","File":"../x.gguf","Pending":null,"Replaced":[]}""")]
    public async Task A_part_without_a_readable_note_goes_by_its_repository(string note)
    {
        Hub.Add(Repository, "tiny.gguf", [.. "GGUF"u8, .. new byte[Size]]);
        await InterruptAsync($"{Name}/tiny.gguf", Half);
        await File.WriteAllTextAsync(Assert.Single(Directory.GetFiles(Path.Combine(Blobs, "..", ".mesh"))), note);
        Assert.Equal([new(Name, Half, null)], Downloads.List());
        Assert.Equal(Half, await Downloads.RemoveAsync(HubName.Parse($"{Name}/tiny.gguf"), default));
    }

    private async Task InterruptAsync(string name, long at)
    {
        using var stop = new CancellationTokenSource();
        Hub.Store.Troubles.Enqueue(new() { BytesSent = Half, IsSilent = true });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => PullAsync(name, progress => stop.CancelAfter(progress.Done == at ? 0 : Timeout.Infinite), stop.Token));
    }
}
