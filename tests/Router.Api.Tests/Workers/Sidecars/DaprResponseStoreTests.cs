using System.Text.Json;
using Mesh.Features.Responses;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers.Sidecars;

/// <summary>Responses in the state store of a real sidecar.</summary>
public abstract class ResponseStoreContract : StateStoreTest
{
    private protected ResponseStoreContract(SidecarProcesses? sidecar, string? missing) : base(sidecar, missing)
    {
    }

    [SkippableFact]
    public async Task A_response_is_there_for_the_next_router_until_it_is_forgotten()
    {
        Skip.If(Missing is not null, Missing);
        Assert.Null(await Store().LoadAsync("resp_1", default));
        var response = new StoredResponse("ann", ["resp_0"], [Json("""{"id":"a","type":"message","content":"Köln 😀"}""")], Json("""{"id":"resp_1","temperature":0.5,"output":[{"id":"b"}]}"""));
        await Store().SaveAsync("resp_1", response, [], default);
        var stored = await Store().LoadAsync("resp_1", default);
        Assert.Equal("ann", stored?.Owner);
        Assert.Equal(["resp_0"], stored!.Before);
        Assert.Equal("Köln 😀", Assert.Single(stored.Input).GetProperty("content").GetString());
        Assert.Equal(0.5, stored.Response.GetProperty("temperature").GetDouble());
        Assert.Equal("b", Assert.Single(stored.Output).GetProperty("id").GetString());
        await Store().DeleteAsync("resp_1", default);
        Assert.Null(await Store().LoadAsync("resp_1", default));
    }

    [SkippableFact]
    public async Task A_response_is_forgotten_in_time()
    {
        Skip.If(Missing is not null, Missing);
        var image = new StoredImage(0, 0, 1);
        await Store(ttl: TimeSpan.FromSeconds(1)).SaveAsync("resp_2", new(null, [], [], Json("""{"output":[]}""")) { Images = [image] }, [new byte[1]], default);
        await Eventually.HoldsAsync(async () => await Store().LoadImageAsync("resp_2", image, default) is null);
        await Eventually.HoldsAsync(async () => await Store().LoadAsync("resp_2", default) is null);
    }

    [SkippableFact]
    public async Task What_cannot_be_kept_is_told()
    {
        Skip.If(Missing is not null, Missing);
        var large = new StoredResponse(null, [], [Json($"\"{new string('x', 2 << 20)}\"")], Json("""{"output":[]}"""));
        await Assert.ThrowsAsync<StateStoreException>(() => Store().SaveAsync("resp_3", large, [], default));
        Assert.Contains("'nowhere'", (await Assert.ThrowsAsync<StateStoreException>(() => Store("nowhere").LoadAsync("resp_3", default))).Message);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_base64_of_a_photo_of_20_MB_is_kept_until_its_response_is_deleted()
    {
        Skip.If(Missing is not null, Missing);
        var photo = new byte[27_000_000];
        new Random(1).NextBytes(photo);
        await Store().SaveAsync("resp_4", new(null, [], [], Json("""{"output":[]}""")) { Images = [new(0, 1, photo.Length)] }, [photo], default);
        var image = Assert.Single((await Store().LoadAsync("resp_4", default))!.Images!);
        Assert.True((await Store().LoadImageAsync("resp_4", image, default)).AsSpan().SequenceEqual(photo));
        await Store().DeleteAsync("resp_4", default);
        Assert.Null(await Store().LoadImageAsync("resp_4", image, default));
    }

    [SkippableFact]
    public async Task A_response_without_images_has_the_form_of_earlier_releases()
    {
        Skip.If(Missing is not null, Missing);
        var old = Json("""{"owner":null,"before":[],"input":[],"response":{"output":[]},"output":[]}""");
        await Client.SaveStateAsync("statestore", "response-resp_5", old);
        await Store().SaveAsync("resp_6", (await Store().LoadAsync("resp_5", default))!, [], default);
        Assert.True(JsonElement.DeepEquals(old, await Client.GetStateAsync<JsonElement>("statestore", "response-resp_6")));
    }

    private static JsonElement Json(string text) => JsonDocument.Parse(text).RootElement;

    private DaprResponseStore Store(string name = "statestore", TimeSpan? ttl = null) =>
        new(Client, Options.Create(new RegistryOptions { StateStore = name, CallTimeout = TimeSpan.FromMinutes(1) }),
            Options.Create(new RouterOptions { ResponseTtl = ttl ?? TimeSpan.FromDays(1) }), TimeProvider.System);
}

public sealed class ResponseStoreOnTheEmbeddedSidecarTests() : ResponseStoreContract(new EmbeddedProcesses(), null);

public sealed class ResponseStoreOnDaprdTests() : ResponseStoreContract(DaprPrograms.Missing is null ? new DaprdProcesses() : null, DaprPrograms.Missing);
