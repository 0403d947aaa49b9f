using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Workers;

public sealed class DirectoryExamplesTests
{
    private static readonly ExampleQuestions Five = ExampleQuestions.OrNull(["a", "b", "c", "d", "e"])!, Others = ExampleQuestions.OrNull(["f", "g", "h", "i", "j"])!;
    private static readonly ExpertSpec Code = new() { Id = ExpertId.Parse("code"), ModelPath = Checkout.Model("code") };

    [Fact]
    public async Task Other_examples_reload_nothing_and_the_same_ones_stay_the_same_list()
    {
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, "");
        await host.Directory.RegisterAsync(Code with { Examples = [.. Five] }, default);
        await host.HasPeersAsync("code");
        var (channel, first) = (host.Family.Peers[0].Channel, host.Directory.ExamplesOf(Code.Id));
        Assert.Equal<string>(Five, first);

        await host.Directory.RegisterAsync(Code with { Replicas = 2 }, default);
        Assert.Same(first, host.Directory.ExamplesOf(ExpertId.Parse("code.2")));
        await host.Directory.RegisterAsync(Code with { Examples = Others }, default);
        Assert.Equal<string>(Others, host.Directory.ExamplesOf(Code.Id));
        await host.Directory.GovernAsync(new([], []) { Examples = [new(Code.Id, Five)] }, default);
        Assert.Equal<string>(Five, host.Directory.ExamplesOf(Code.Id));
        await host.Directory.GovernAsync(new([], []), default);
        Assert.Equal<string>(Others, host.Directory.ExamplesOf(Code.Id));
        Assert.Same(channel, host.Family.Peers.Single().Channel);
    }

    [Fact]
    public async Task Examples_that_were_set_survive_a_restart_and_go_with_their_expert()
    {
        var store = new MemoryStore();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using (var before = await DirectoryHost.StartAsync(worker, Code.ModelPath, store))
            Assert.True(await before.Directory.SetExamplesAsync(Code.Id, Five, default));
        await store.ChangeAsync(stored => JsonSerializer.Deserialize<StoredExperts>(JsonSerializer.Serialize(stored))!, default);
        await using var host = await DirectoryHost.StartAsync(worker, Code.ModelPath, store);
        await host.HasPeersAsync("code");
        Assert.Equal<string>(Five, host.Directory.ExamplesOf(Code.Id));
        await host.Directory.RemoveAsync(Code.Id, default);
        Assert.Null(store.Stored.Examples);
    }

    [Fact]
    public async Task Another_router_takes_over_a_new_expert_and_its_examples_without_a_restart()
    {
        var store = new MemoryStore();
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var first = await DirectoryHost.StartAsync(worker, Code.ModelPath, store);
        await using var second = await DirectoryHost.StartAsync(worker, Code.ModelPath, store);
        await second.HasPeersAsync("code");
        var (channel, added) = (second.Family.Peers[0].Channel, Code with { Id = ExpertId.Parse("more"), Examples = Others });

        await first.Directory.SetExamplesAsync(Code.Id, Five, default);
        await first.Directory.RegisterAsync(added, default);
        await second.HasPeersAsync("code", "more");
        Assert.Equal<string>(Five, second.Directory.ExamplesOf(Code.Id));
        Assert.Equal<string>(Others, second.Directory.ExamplesOf(added.Id));
        Assert.Same(channel, second.Family.Peers[0].Channel);
    }

    [Fact]
    public void What_an_earlier_release_stored_is_read_and_written_unchanged()
    {
        const string Old =
            """{"specs":[{"id":"a","modelPath":"/a.gguf","adapters":[],"threads":null,"gpuLayers":0,"contextLength":null,"description":null}],"offline":[],"removed":[]}""";
        Assert.Equal(Old, JsonSerializer.Serialize(JsonSerializer.Deserialize<StoredExperts>(Old, JsonSerializerOptions.Web), JsonSerializerOptions.Web));
    }
}
