using System.Text.Json;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Catalog;

/// <summary>On real folders and the system's own events. Unless a test asks for the slow poll, its timer never fires.</summary>
public sealed class LiveCatalogueTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _home = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TestClock _time = new();
    private readonly List<CatalogueChange> _changes = [];
    private Task _following = Task.CompletedTask;
    private bool _polls;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _following);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _home.Dispose();
    }

    [Fact]
    public async Task A_new_file_comes_last_and_a_removed_one_goes_also_if_it_was_the_last()
    {
        Write("models/m.gguf");
        await FollowAsync("models");

        Write("models/a.gguf");
        await HasAsync("m", "a");
        File.Move(At("models/m.gguf"), At("models/z.gguf"));
        await HasAsync("a", "z");
        File.Delete(At("models/a.gguf"));
        File.Delete(At("models/z.gguf"));
        await HasAsync();
        Write("models/below/b.gguf");
        await HasAsync("b");
    }

    [Fact]
    public async Task A_router_is_told_which_experts_stand_in_no_typed_order()
    {
        Array.ForEach(["typed.gguf", "models/a.gguf", "models/b.gguf"], path => Write(path));
        Pull("heron", '1');
        await FollowAsync("typed.gguf;models;ollama:./store");
        var sent = Contracts.Experts.SentCatalogue.Of("", Changes[^1].Catalogue).ToJson();
        Assert.Equal(["a b", "heron-latest"], Contracts.Experts.SentCatalogue.Parse(sent).ToCatalogue().Folders.Select(ids => string.Join(' ', ids)));
    }

    [Fact]
    public async Task Below_a_folder_a_split_model_comes_with_its_last_part_and_a_download_when_its_note_is_gone()
    {
        Write("models/ada/one/one.gguf");
        await FollowAsync("models");

        Write("models/bo/two/two-00001-of-00002.gguf");
        Write("models/bo/three/three.gguf.aria2");
        Write("models/bo/three/three.gguf");
        Write("models/bo/four/four.gguf");
        await HasAsync("one", "four");
        Write("models/bo/two/two-00002-of-00002.gguf");
        await HasAsync("one", "four", "two-00001-of-00002");
        File.Delete(At("models/bo/three/three.gguf.aria2"));
        await HasAsync("one", "four", "two-00001-of-00002", "three");
        Directory.Move(At("models/bo"), At("elsewhere"));
        await HasAsync("one");
    }

    [Fact]
    public async Task A_model_that_Ollama_pulls_comes_and_one_that_cannot_be_served_is_named()
    {
        Pull("early", 'a');
        await FollowAsync("ollama:./store");

        Pull("a-later", 'b');
        await HasAsync("early:latest", "a-later:latest");
        Write("store/manifests/registry.ollama.ai/library/cloud/latest", "{}");
        await SaysAsync("'cloud:latest' is left out");
        File.Delete(At("store/manifests/registry.ollama.ai/library/early/latest"));
        await HasAsync("a-later:latest");
    }

    [Fact]
    public async Task A_new_tag_of_a_running_model_leaves_it_its_id()
    {
        Pull("model", 'a');
        await FollowAsync("ollama:./store");

        Pull("copy", 'a');
        await UntilAsync(() => Changes[^1].Catalogue.Experts[0].Aliases.Contains("copy:latest"), "the tag is known");
        Assert.Equal(Changes[0].Catalogue.Experts, Changes[^1].Catalogue.Experts);
        Assert.Equal(["model:latest"], Names());
    }

    [Fact]
    public async Task A_catalogue_file_is_followed_and_a_malformed_or_missing_one_changes_nothing()
    {
        Write("list.json", """{ "experts": [{ "path": "a.gguf" }] }""");
        await FollowAsync("list.json");

        Write("list.json", """{ "experts": [{ "path": """);
        await SaysAsync("is malformed");
        File.Delete(At("list.json"));
        await SaysAsync("does not exist. The models stay as they are.");
        Assert.All(Changes, change => Assert.Single(change.Catalogue.Experts));
        Write("list.json", """{ "experts": [{ "path": "a.gguf" }, { "name": "b", "path": "a.gguf" }] }""");
        await HasAsync("a", "b");
    }

    [Fact]
    public async Task A_folder_that_was_gone_is_found_again_by_the_poll()
    {
        Write("disk/models/a.gguf");
        _polls = true;
        await FollowAsync("disk/models");

        Directory.Move(At("disk"), At("away"));
        await HasAsync();
        Write("disk/models/b.gguf");
        await HasAsync("b");
    }

    [Fact]
    public async Task A_catalogue_is_read_again_when_a_link_on_its_way_leads_to_one_of_the_same_size_and_date()
    {
        Write("m.gguf");
        foreach (var name in (string[])["a", "b"])
        {
            Write($"{name}/mesh/experts.json", JsonSerializer.Serialize(new { experts = new[] { new { name, path = At("m.gguf") } } }));
            File.SetLastWriteTimeUtc(At($"{name}/mesh/experts.json"), DateTime.UnixEpoch);
            Directory.SetLastWriteTimeUtc(At($"{name}/mesh"), DateTime.UnixEpoch);
        }
        Directory.CreateDirectory(At("links"));
        Directory.CreateSymbolicLink(At("links/current"), At("a"));
        _polls = true;
        await FollowAsync("links/current/mesh/experts.json");

        Directory.Delete(At("links/current"));
        Directory.CreateSymbolicLink(At("links/current"), At("b"));
        await HasAsync("b");
    }

    [Fact]
    public async Task Nothing_is_read_again_while_nothing_changes()
    {
        Write("models/a.gguf");
        await FollowAsync("models");

        for (var poll = 0; poll < 3; poll++)
            await _time.EndPauseAsync(FolderWatch.PollInterval);
        Assert.Single(Changes);
    }

    private CatalogueChange[] Changes
    {
        get
        {
            lock (_changes)
                return [.. _changes];
        }
    }

    private Task FollowAsync(string models)
    {
        var changes = new LiveCatalogue(models, _home.Path, _time).ChangesAsync(ModelCatalog.ReadAll(models, _home.Path), _stop.Token);
        _following = Task.Run(async () =>
        {
            await foreach (var change in changes)
            {
                lock (_changes)
                    _changes.Add(change);
                Signals.Raise();
            }
        });
        return Signals.UntilAsync(() => Changes.Length > 0);
    }

    private Task HasAsync(params string[] names) => UntilAsync(() => Names().SequenceEqual(names), $"the models are {string.Join(' ', names)}");

    private Task SaysAsync(string text) =>
        UntilAsync(() => Changes.SelectMany(change => change.News).Any(line => line.Contains(text)), $"it says {text}");

    private Task UntilAsync(Func<bool> holds, string what) =>
        _time.RunUntilAsync(holds, pause => _polls || pause != FolderWatch.PollInterval, what);

    private IEnumerable<string> Names() => Changes[^1].Catalogue.Experts.Select(spec => spec.GivenName ?? spec.Id.Value);

    private string At(string path) => Path.GetFullPath(path, _home.Path);

    private void Pull(string name, char digit)
    {
        Write($"store/blobs/sha256-{new string(digit, 64)}");
        var layer = new { mediaType = "application/vnd.ollama.image.model", digest = $"sha256:{new string(digit, 64)}" };
        Write($"store/manifests/registry.ollama.ai/library/{name}/latest", JsonSerializer.Serialize(new { layers = new[] { layer } }));
    }

    private void Write(string path, string text = "x")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }
}
