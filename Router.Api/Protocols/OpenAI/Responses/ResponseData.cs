using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Features.Responses;
using Mesh.Store;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>A user's stored responses.</summary>
internal sealed class ResponseData(ResponseStore store, ResponseHistory history, ApiKeys keys) : IUserData
{
    public string Name => "responses";

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var owner = new ResponseOwner(keys.CallerOf(ids));
        var former = await store.ListFormerAsync(owner.Caller.Owners, cancellationToken);
        foreach (var id in former.Concat(await store.ListAsync(owner.Caller.Owners, cancellationToken)))
            if (await history.FindAsync(id, owner, cancellationToken) is { } stored)
                yield return await WithImagesAsync(id, stored, cancellationToken);
    }

    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var (owner, count) = (keys.CallerOf(ids), 0);
        foreach (var id in await store.ListFormerAsync(owner.Owners, cancellationToken))
            if (await store.Former.LoadAsync(id, cancellationToken) is { } stored && owner.Owns(stored.Owner, stored.KeyFingerprint))
            {
                await store.Former.DeleteAsync(id, cancellationToken);
                count++;
            }
        return count;
    }

    private async Task<JsonElement> WithImagesAsync(string id, StoredResponse stored, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        await using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteStartArray(ResponseNames.Input);
            foreach (var (index, item) in stored.Input.Index())
            {
                var images = new Dictionary<int, byte[]>();
                foreach (var image in stored.ImagesOf(index))
                    images[image.Index] = await ResponseImages.LoadAsync(store, id, image, cancellationToken) ?? "null"u8.ToArray();
                ItemImages.Write(json, item, images);
            }
            json.WriteEndArray();
            json.WritePropertyName(ResponseNames.Response);
            stored.Response.WriteTo(json);
            json.WriteEndObject();
        }
        return JsonElement.Parse(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }
}

internal static class ResponseServices
{
    public static void AddStoredResponses(this IServiceCollection services)
    {
        services.AddSingleton<ResponseStore>().AddSingleton<ResponseHistory>().AddSingleton<IUserData, ResponseData>();
    }
}
