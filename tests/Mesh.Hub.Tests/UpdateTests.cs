using System.Security.Cryptography;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Tests;

public sealed class UpdateTests : HubTest
{
    private const string Name = $"hf:{Repository}", Model = "tiny-Q8_0.gguf", Projector = "mmproj-F16.gguf";
    private static readonly HubName Parsed = HubName.Parse(Name);

    private string Current => HashOf(Models().Find(Parsed)!.Path);

    [Theory, InlineData(true), InlineData(false)]
    public async Task Only_changed_files_are_downloaded_and_the_old_ones_are_deleted(bool hasLinks)
    {
        string[] files = ["tiny-Q8_0-00001-of-00002.gguf", "tiny-Q8_0-00002-of-00002.gguf", Projector];
        foreach (var (seed, file) in files.Index())
            Publish(file, seed);
        using var hub = new ModelHub(Settings(), TimeProvider.System) { Link = hasLinks ? null : (_, _) => throw new IOException() };
        await hub.PullAsync(Parsed);
        Publish("tiny-Q4_K_M.gguf", 9);
        Assert.Equal(new(), await hub.UpdateAsync(Parsed, null, default));
        foreach (var (seed, file) in files.Index())
        {
            var hash = Publish(file, seed + 10);
            Assert.NotNull((await hub.UpdateAsync(Parsed, null, default)).Newer);
            Models().RemoveReplaced(Parsed, []);
            Assert.Equal(hash, HashOf(Path.Combine(Path.GetDirectoryName(Models().Find(Parsed)!.Path)!, file)));
            Assert.Contains(Hub.Main, Models().ProjectorOf(Parsed).Path);
        }
        Assert.Equal(6, Hub.Store.Requests.Count);
        Assert.Equal(3, new DirectoryInfo(Cache).GetFiles("*", SearchOption.AllDirectories).Count(file => file.Length == Size));
    }

    [Fact]
    public async Task An_update_that_fails_leaves_the_old_model_and_projector_and_a_start_asks_no_hub()
    {
        var old = (Publish(Model, 1), Publish(Projector, 2));
        await PullAsync(Name);
        var next = Publish(Model, 3);
        Publish(Projector, 4);
        Hub.Store.Troubles.Enqueue(new());
        Hub.Store.Troubles.Enqueue(new() { IsWrong = true });
        await Assert.ThrowsAsync<HubException>(() => UpdateAsync());
        Hub.Requests.Clear();
        Assert.Equal(old, (HashOf((await PullAsync(Name)).Path), HashOf(Models().ProjectorOf(Parsed).Path!)));
        Assert.Empty(Hub.Requests);
        await UpdateAsync();
        Assert.Equal((next, 5), (Current, Hub.Store.Requests.Count));
    }

    [Fact]
    public async Task A_mirror_may_change_a_file_within_one_commit()
    {
        Publish(Model, 1);
        await PullAsync(Name);
        var next = Hub.Add(Repository, Model, Size, 2);
        await UpdateAsync();
        Assert.Equal((next, next), (Current, Path.GetFileName(Assert.Single(Directory.GetFiles(Blobs)))));
    }

    [Theory, InlineData("tag"), InlineData("commit"), InlineData("path")]
    public async Task An_old_version_stays_while_something_else_means_it(string by)
    {
        var hash = Publish(Model, 1);
        var old = await PullAsync(Name);
        if (by == "tag")
            new RepositoryFolder(Cache, Repository).SetRef("v1", Hub.Main);
        if (by == "commit")
            await PullAsync($"{Name}@{Hub.Main}/{Model}");
        var next = Publish(Model, 2);
        await UpdateAsync(used: by == "path" ? [old.Path] : []);
        Assert.Equal((hash, next), (HashOf(old.Path), Current));
        Assert.Equal(by == "path" ? Size : 0, Models().RemoveReplaced(Parsed, []));
    }

    [Fact]
    public async Task The_first_pull_by_another_name_does_not_update_the_file()
    {
        Publish(Model, 1);
        var old = await PullAsync($"{Name}/{Model}");
        Publish(Model, 2);
        Assert.Equal(old, await PullAsync(Name));
    }

    [Fact]
    public async Task Without_a_hub_the_model_stays_and_is_not_called_up_to_date()
    {
        var hash = Publish(Model, 1);
        await PullAsync(Name);
        LoseHub();
        Assert.Contains("cannot be reached", (await UpdateAsync()).Unchecked);
        Assert.Equal(hash, Current);
    }

    [Theory, InlineData(null), InlineData("other.{0}.gguf"), InlineData("{0}/other-UD-{0}.gguf")]
    public async Task A_short_name_finds_its_renamed_file_also_offline_and_after_a_second_rename(string? pattern)
    {
        var name = HubName.Parse(SuggestedModel.All[0].Name);
        var quantisation = ModelFile.QuantisationOf(name.File!);
        var file = pattern?.Replace("{0}", quantisation) ?? name.File!.ToLowerInvariant();
        Hub.Add(name.Repository, "a-Q2_K.gguf", Size, 5);
        Assert.Equal(Hub.Add(name.Repository, file, Size), HashOf((await PullAsync($"{name}")).Path));
        Hub.Remove(name.Repository, file);
        Hub.Main = new('c', 40);
        var next = Hub.Add(name.Repository, $"third-{quantisation}.gguf", Size, 2);
        await UpdateAsync(name);

        Variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(next, HashOf((await PullAsync($"{name}")).Path));
        using var hub = new ModelHub(Settings(), Time);
        Assert.Equal(name, await hub.NameFileAsync(name));
        Assert.Equal(Size, Models().Remove(name));
        Assert.Empty(Models().List());
    }

    [Fact]
    public async Task No_other_file_is_guessed_for_a_named_file_or_among_several()
    {
        Publish(Model, 1);
        await RefusedAsync($"{Name}/other-Q8_0.gguf", HubFault.Missing);
        var name = HubName.Parse(SuggestedModel.All[0].Name);
        Hub.Add(name.Repository, $"base-{name.File}", Size);
        Hub.Add(name.Repository, $"chat-{name.File}", Size);
        await RefusedAsync($"{name}", HubFault.Missing);
    }

    private string Publish(string file, int seed)
    {
        Hub.Main = $"{seed:x40}";
        return Hub.Add(Repository, file, Size, seed);
    }

    private async Task<UpdateCheck> UpdateAsync(HubName? name = null, string[]? used = null)
    {
        using var hub = new ModelHub(Settings(), TimeProvider.System);
        var check = await hub.UpdateAsync(name ?? Parsed, null, default);
        Models().RemoveReplaced(name ?? Parsed, used ?? []);
        return check;
    }

    private static string HashOf(string path) => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path)));
}
