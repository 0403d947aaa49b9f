using System.Text.Json;
using Mesh.Features.Responses;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers.Sidecars;

/// <summary>A key has room for three images, and the store for five. The letter of an id is its key. Each call has a new router.</summary>
public abstract class ImageQuotaContract : StateStoreTest
{
    private static readonly StoredImage Image = new(0, 0, 300_000);

    private protected ImageQuotaContract(SidecarProcesses? sidecar, string? missing) : base(sidecar, missing)
    {
    }

    private DaprResponseStore Store => Missing is not null ? throw new SkipException(Missing)
        : new(Client, Options.Create(new RegistryOptions { CallTimeout = TimeSpan.FromMinutes(1) }), Options.Create(new RouterOptions()),
            TimeProvider.System)
        { Quota = new(3 * 400_000, 5 * 400_000) };

    [SkippableFact]
    public async Task The_oldest_images_of_a_full_key_go_first_and_then_those_of_the_key_with_the_most()
    {
        await SaveAsync("b1", "a1", "a2", "a3", "a4");
        Assert.Equal(["b1", "a2", "a3", "a4"], await KeptAsync("b1", "a1", "a2", "a3", "a4"));
        await SaveAsync("c1", "c2");
        Assert.Equal(["b1", "a3", "a4", "c1", "c2"], await KeptAsync("b1", "a2", "a3", "a4", "c1", "c2"));
        await Store.DeleteAsync("c2", default);
        await SaveAsync("a5");
        Assert.Equal(["b1", "a3", "a4", "c1", "a5"], await KeptAsync("b1", "a3", "a4", "c1", "a5"));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Routers_that_store_at_once_keep_the_limit_and_every_response()
    {
        string[] ids = [.. Enumerable.Range(0, 32).Select(i => $"{"abcd"[i % 4]}{i}")];
        await Task.WhenAll(ids.Select(id => SaveAsync(id)));
        Assert.Equal(5, (await KeptAsync(ids)).Count);
    }

    [SkippableFact]
    public async Task The_image_of_an_earlier_release_stays_and_an_interrupted_eviction_is_finished()
    {
        await SaveAsync("a1");
        await Client.SaveStateAsync("statestore", "response-old", ResponseOf("a"));
        await Client.SaveStateAsync("statestore", "response-old-image-0-0-0", new byte[Image.Length]);
        var index = new ImageIndex(new DaprState(Client, "statestore", TimeSpan.FromMinutes(1), TimeProvider.System), TimeProvider.System);
        await index.ChangeAsync(entries => entries.Select(entry => entry with { IsEvicted = true }), default);

        await SaveAsync("b1");
        Assert.Equal(["old", "b1"], await KeptAsync("old", "a1", "b1"));
        Assert.Equal("b1", Assert.Single(await index.ReadAsync(default)).Id);
    }

    private static StoredResponse ResponseOf(string owner) => new(owner, [], [], JsonElement.Parse("""{"output":[]}""")) { Images = [Image] };

    private async Task SaveAsync(params string[] ids)
    {
        foreach (var id in ids)
            await Store.SaveAsync(id, ResponseOf(id[..1]), [new byte[Image.Length]], default);
    }

    private async Task<List<string>> KeptAsync(params string[] ids)
    {
        var kept = new List<string>();
        foreach (var id in ids)
        {
            Assert.NotNull(await Store.LoadAsync(id, default));
            if (await Store.LoadImageAsync(id, Image, default) is not null)
                kept.Add(id);
            Assert.Equal(kept.Contains(id), await Store.HasImagesAsync(id, [Image], default));
        }
        return kept;
    }
}

public sealed class ImageQuotaOnTheEmbeddedSidecarTests() : ImageQuotaContract(new EmbeddedProcesses(), null);

[Trait("Suite", "Full")]
public sealed class ImageQuotaOnRedisTests() : ImageQuotaContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Redis))
{
    protected override string Server => StoreServer.Redis;
}
