using Mesh.Hub.Names;

namespace Mesh.Hub.Tests;

public sealed class ProjectorTests : HubTest
{
    private const string Name = $"hf:{Repository}", Model = "tiny-Q4_K_M.gguf", Projector = "mmproj-F16.gguf";

    private (string? Path, string? Failure) Found => Models().ProjectorOf(HubName.Parse(Name));

    [Fact]
    public async Task It_comes_with_the_first_model_and_goes_with_the_last()
    {
        foreach (var (seed, file) in new[] { Model, "tiny-Q8_0.gguf", Projector, "mmproj-F32.gguf" }.Index())
            Hub.Add(Repository, file, Size, seed);
        var last = (0L, 0L);
        await PullAsync(Name, progress => last = (progress.Done, progress.Total));
        await PullAsync($"{Name}:Q8_0");
        Assert.Equal((Projector, (2L * Size, 2L * Size)), (Path.GetFileName(Found.Path), last));

        Assert.Equal(Size, Models().Remove(HubName.Parse($"{Name}:Q8_0")));
        Assert.Equal(2 * Size, Models().Remove(HubName.Parse(Name)));
        Assert.False(Directory.Exists(Blobs));
    }

    [Fact]
    public async Task A_model_that_was_cached_alone_needs_no_request_and_a_new_pull_adds_the_projector_of_a_later_version()
    {
        Hub.Add(Repository, Model, Size);
        var model = await PullAsync(Name);
        Hub.Main = new('b', 40);
        Hub.Add(Repository, Projector, Size, 2);
        Hub.Requests.Clear();
        await PullAsync(Name);
        Assert.Empty(Hub.Requests);

        await PullAgainAsync();
        Assert.Contains(Hub.Main, Found.Path);
        Assert.Equal(model, await PullAsync(Name));
        Assert.Equal(2 * Size, Models().Remove(HubName.Parse(Name)));
    }

    [Fact]
    public async Task One_that_fails_leaves_the_model_and_the_reason_until_a_pull_gets_it()
    {
        Hub.Add(Repository, Model, Size);
        Hub.Add(Repository, Projector, Size, 2);
        using var cramped = new ModelHub(Settings(), Time) { RoomOf = _ => (256 << 20) + Size };
        Assert.Equal(Size, (await cramped.PullAsync(HubName.Parse(Name))).Bytes);
        Assert.StartsWith($"The projector '{Projector}' was not downloaded. The download needs", Found.Failure);

        await PullAgainAsync();
        Assert.True(Found is (not null, null));
    }

    private async Task PullAgainAsync()
    {
        using var fetch = new ModelFetch(Settings(), TextWriter.Null, isTerminal: false, TimeProvider.System);
        await fetch.PullAsync(Name);
    }
}
