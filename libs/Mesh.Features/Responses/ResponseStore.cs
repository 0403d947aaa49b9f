using System.Text.Json;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Responses;

/// <summary>
/// Keeps responses for <c>Mesh:Router:ResponseTtl</c>, and their images while the <see cref="ImageQuota"/> allows.
/// Safe for concurrent use. Calls throw <see cref="StateStoreException"/>.
/// </summary>
public sealed class ResponseStore(Database database, FormerState formerState, IOptions<RouterOptions> router, TimeProvider time)
{
    public ImageQuota Quota { get; init; } = new();

    public FormerResponses Former { get; } = new(formerState);

    private long Now => time.GetUtcNow().UtcTicks;

    /// <summary>Null when there is none, or no longer.</summary>
    public async Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) =>
        await ReadBytesAsync($"SELECT body FROM responses WHERE id = {id} AND expires > {Now}", cancellationToken) is { } body
            ? JsonSerializer.Deserialize<StoredResponse>(body, Database.Json)
            : await Former.LoadAsync(id, cancellationToken);

    /// <inheritdoc cref="LoadAsync"/>
    public async Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken) =>
        await ReadBytesAsync(
            $"SELECT body FROM response_images WHERE response = {id} AND item = {image.Item} AND place = {image.Index}", cancellationToken)
        ?? await Former.LoadImageAsync(id, image, cancellationToken);

    /// <summary>False once they were evicted. The images of a response go together.</summary>
    /// <param name="images">All of the response, at least one.</param>
    public async Task<bool> HasImagesAsync(string id, IReadOnlyList<StoredImage> images, CancellationToken cancellationToken) =>
        await database.ReadAsync(sql => sql.Query($"SELECT image_bytes FROM responses WHERE id = {id}", row => row.GetInt64(0)), cancellationToken)
            is [var bytes] ? bytes > 0 : await Former.HasImagesAsync(id, images, cancellationToken);

    /// <summary>Stores all or nothing.</summary>
    /// <param name="images">The content of each of <see cref="StoredResponse.Images"/>.</param>
    public Task SaveAsync(string id, StoredResponse response, IReadOnlyList<ReadOnlyMemory<byte>> images, CancellationToken cancellationToken)
    {
        var (body, places) = (JsonSerializer.SerializeToUtf8Bytes(response, Database.Json), response.Images ?? []);
        var added = new ImageEntry(id, Caller.OwnerOf(response.Owner, response.KeyFingerprint), places is [] ? 0 : ImageQuota.BytesOf(places));
        return database.WriteAsync(sql =>
        {
            var evicted = places is [] ? [] : MakeRoom(sql, added);
            var imageBytes = evicted.Contains(id) ? 0 : added.Bytes;
            sql.Run($"INSERT INTO responses VALUES ({id}, {added.Owner}, {Now + router.Value.ResponseTtl.Ticks}, {imageBytes}, {body})");
            foreach (var (image, content) in imageBytes == 0 ? [] : places.Zip(images))
                sql.Run($"INSERT INTO response_images VALUES ({id}, {image.Item}, {image.Index}, {content.ToArray()})");
        }, cancellationToken);
    }

    /// <summary>With its images.</summary>
    public async Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        if (await database.WriteAsync(sql => sql.Run($"DELETE FROM responses WHERE id = {id}"), cancellationToken) == 0)
            await Former.DeleteAsync(id, cancellationToken);
    }

    /// <summary>The oldest first.</summary>
    public Task<List<string>> ListAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken) => database.SearchAsync(
        sql => sql.Query($"SELECT id FROM responses WHERE owner IN ({owners}) ORDER BY expires", row => row.GetString(0)), cancellationToken);

    /// <summary>The responses that these owners may have in Dapr's state. The request records know those that were never listed.</summary>
    public async Task<List<string>> ListFormerAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken) =>
        !await formerState.MayHaveAnyAsync(cancellationToken) ? [] : await database.SearchAsync(sql => sql.Query($"""
            SELECT id FROM user_responses WHERE owner IN ({owners})
            UNION SELECT id FROM requests WHERE owner IN ({owners}) AND id LIKE 'resp%' EXCEPT SELECT id FROM responses WHERE owner IN ({owners})
            """, row => row.GetString(0)), cancellationToken);

    private List<string> MakeRoom(Sql sql, ImageEntry added)
    {
        sql.Lock("response_images");
        var evicted = Quota.Evicted(sql.Query($"SELECT id, owner, image_bytes FROM responses WHERE image_bytes > 0 ORDER BY expires",
            row => new ImageEntry(row.GetString(0), row.GetString(1), row.GetInt64(2))), added);
        foreach (var id in evicted)
            sql.Run($"DELETE FROM response_images WHERE response = {id}; UPDATE responses SET image_bytes = 0 WHERE id = {id}");
        return evicted;
    }

    private Task<byte[]?> ReadBytesAsync(FormattableString query, CancellationToken cancellationToken) =>
        database.ReadAsync(sql => sql.Query(query, row => row.GetFieldValue<byte[]>(0)).SingleOrDefault(), cancellationToken);
}
