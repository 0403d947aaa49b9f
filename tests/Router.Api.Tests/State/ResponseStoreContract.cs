using System.Text.Json;
using Mesh.Features.Responses;
using Mesh.Store.Settings;
using Mesh.Testing;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.State;

/// <summary>The letter of an id is its user. A user has room for three images, and the store for five.</summary>
public abstract class ResponseStoreContract(PostgresServer? server) : DatabaseTest(server)
{
    private static readonly StoredImage Image = new(0, 0, 300_000);

    private readonly TestClock _time = new(DateTimeOffset.UtcNow);

    [SkippableFact]
    public async Task A_response_of_any_size_and_script_is_there_for_the_next_router_until_it_expires()
    {
        var text = string.Concat(Enumerable.Repeat("Договор 😀\0 ", 200_000));
        await (await StoreAsync()).SaveAsync("a1", ResponseOf("a") with { Input = [JsonSerializer.SerializeToElement(text)], Images = null }, [], default);
        var next = await StoreAsync();
        Assert.Equal(text, (await next.LoadAsync("a1", default))!.Input.Single().GetString());
        _time.Advance(new RouterOptions().ResponseTtl);
        Assert.Null(await next.LoadAsync("a1", default));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_base64_of_a_photo_of_20_MB_is_kept_until_its_response_is_deleted()
    {
        var (store, photo) = (await StoreAsync(new()), new byte[27_000_000]);
        new Random(1).NextBytes(photo);
        var image = new StoredImage(0, 1, photo.Length);
        await store.SaveAsync("a1", ResponseOf("a") with { Images = [image] }, [photo], default);
        Assert.True((await store.LoadImageAsync("a1", image, default)).AsSpan().SequenceEqual(photo));
        await store.DeleteAsync("a1", default);
        Assert.Null(await store.LoadImageAsync("a1", image, default));
    }

    [SkippableFact]
    public async Task The_oldest_images_of_a_full_user_go_first_and_then_those_of_the_user_with_the_most()
    {
        var store = await StoreAsync();
        await SaveAsync(store, "b1", "a1", "a2", "a3", "a4");
        Assert.Equal(["b1", "a2", "a3", "a4"], await KeptAsync(store, "b1", "a1", "a2", "a3", "a4"));
        await SaveAsync(store, "c1", "c2");
        Assert.Equal(["b1", "a3", "a4", "c1", "c2"], await KeptAsync(store, "b1", "a2", "a3", "a4", "c1", "c2"));
        await store.DeleteAsync("c2", default);
        await SaveAsync(store, "a5");
        Assert.Equal(["b1", "a3", "a4", "c1", "a5"], await KeptAsync(store, "b1", "a3", "a4", "c1", "a5"));
    }

    [SkippableFact]
    public async Task Routers_that_store_at_once_keep_the_limit_and_every_response()
    {
        ResponseStore[] stores = [await StoreAsync(), await StoreAsync()];
        string[] ids = [.. Enumerable.Range(0, 12).Select(i => $"{"abcd"[i % 4]}{i}")];
        await Task.WhenAll(ids.Select((id, i) => SaveAsync(stores[i % 2], id)));
        Assert.Equal(5, (await KeptAsync(stores[0], ids)).Count);
    }

    private static StoredResponse ResponseOf(string owner) => new(owner, [], [], JsonElement.Parse("""{"output":[]}""")) { Images = [Image] };

    private static async Task<List<string>> KeptAsync(ResponseStore store, params string[] ids)
    {
        var kept = new List<string>();
        foreach (var id in ids)
        {
            Assert.NotNull(await store.LoadAsync(id, default));
            if (await store.LoadImageAsync(id, Image, default) is not null)
                kept.Add(id);
            Assert.Equal(kept.Contains(id), await store.HasImagesAsync(id, [Image], default));
        }
        return kept;
    }

    private async Task SaveAsync(ResponseStore store, params string[] ids)
    {
        foreach (var id in ids)
        {
            await store.SaveAsync(id, ResponseOf(id[..1]), [new byte[Image.Length]], default);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private async Task<ResponseStore> StoreAsync(ImageQuota? quota = null)
    {
        var database = await OpenAsync();
        return new(database, database.WithoutDapr, Options.Create(new RouterOptions()), _time) { Quota = quota ?? new(3 * 400_000, 5 * 400_000) };
    }
}

public sealed class SqliteResponseTests() : ResponseStoreContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedResponseTests(PostgresServer server) : ResponseStoreContract(server);
