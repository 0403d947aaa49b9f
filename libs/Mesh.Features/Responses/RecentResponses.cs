using System.Text.Json;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Responses;

/// <summary>The newest responses of a local router, in RAM, so that a conversation of the Responses API works there too.</summary>
public sealed class RecentResponses(IOptions<RouterOptions> options, TimeProvider time) : IResponseStore
{
    private const int MaxCount = 1024, MaxBytes = 32 << 20;

    private readonly List<Entry> _entries = [];

    public Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) =>
        Task.FromResult(Find(id) is { } entry ? JsonSerializer.Deserialize<StoredResponse>(entry.Json) : null);

    public Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken) =>
        Task.FromResult(Find(id)?.Images.GetValueOrDefault(image));

    public Task<bool> HasImagesAsync(string id, IReadOnlyList<StoredImage> images, CancellationToken cancellationToken) =>
        Task.FromResult(Find(id) is not null);

    public Task SaveAsync(string id, StoredResponse response, IReadOnlyList<ReadOnlyMemory<byte>> images, CancellationToken cancellationToken)
    {
        var entry = new Entry(id, time.GetUtcNow() + options.Value.ResponseTtl, JsonSerializer.SerializeToUtf8Bytes(response),
            (response.Images ?? []).Zip(images.Select(image => image.ToArray())).ToDictionary());
        lock (_entries)
        {
            _entries.Add(entry);
            while (_entries.Count > MaxCount || (_entries.Count > 1 && _entries.Sum(one => one.Bytes) > MaxBytes))
                _entries.RemoveAt(0);
        }
        return Task.CompletedTask;
    }

    public Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        lock (_entries)
            _entries.RemoveAll(entry => entry.Id == id);
        return Task.CompletedTask;
    }

    private Entry? Find(string id)
    {
        lock (_entries)
            return _entries.FindLast(entry => entry.Id == id && entry.Expires > time.GetUtcNow());
    }

    private sealed record Entry(string Id, DateTimeOffset Expires, byte[] Json, Dictionary<StoredImage, byte[]> Images)
    {
        public long Bytes { get; } = Json.Length + Images.Values.Sum(image => (long)image.Length);
    }
}
