using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Features.Responses;
using Mesh.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>A user's stored responses.</summary>
internal sealed class ResponseData(IResponseStore store, ResponseHistory history, ResponseList list, IRecordedAnswers records, ApiKeys keys) : IUserData
{
    private const int PageSize = 200;

    public string Name => "responses";

    public async Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) => await list.ReadOwnersAsync(cancellationToken);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var owner = new ResponseOwner(keys.CallerOf(ids));
        foreach (var id in await ListAsync(ids, cancellationToken))
            if (await history.FindAsync(id, owner, cancellationToken) is { } stored)
                yield return await WithImagesAsync(id, stored, cancellationToken);
    }

    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var (owner, count) = (keys.CallerOf(ids), 0);
        foreach (var page in (await ListAsync(ids, cancellationToken)).Chunk(PageSize))
        {
            foreach (var id in page)
                if (await store.LoadAsync(id, cancellationToken) is { } stored && owner.Owns(stored.Owner, stored.KeyFingerprint))
                {
                    await store.DeleteAsync(id, cancellationToken);
                    count++;
                }
            await list.RemoveAsync(page, cancellationToken);
        }
        return count;
    }

    /// <summary>The request records also know those that were stored before there was a list, or that a killed router did not note.</summary>
    private async Task<List<string>> ListAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var recorded = await records.ReadIdsAsync(ids, cancellationToken).Where(ItemIds.IsResponse).ToListAsync(cancellationToken);
        return [.. (await list.ReadAsync(ids, cancellationToken)).Union(recorded)];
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
        services.TryAddSingleton<IResponseStore, DaprResponseStore>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ResponseList>(provider, SqlTables.Users.Open(provider)));
        services.AddHostedService(provider => provider.GetRequiredService<ResponseList>());
        services.AddSingleton<ResponseHistory>().AddSingleton<IUserData, ResponseData>();
    }
}
