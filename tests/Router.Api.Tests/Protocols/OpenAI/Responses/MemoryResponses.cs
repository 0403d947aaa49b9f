using System.Collections.Concurrent;
using Mesh.Features.Responses;
using Mesh.Store;

namespace Router.Api.Tests.Protocols.OpenAI.Responses;

/// <summary>A store in this process, which can be away.</summary>
internal sealed class MemoryResponses : IResponseStore
{
    private readonly ConcurrentDictionary<string, StoredResponse> _kept = new();
    private readonly ConcurrentDictionary<(string, StoredImage), byte[]> _images = new();

    public bool IsAway { get; set; }

    public int Count => _kept.Count;

    public Task<StoredResponse?> LoadAsync(string id, CancellationToken cancellationToken) => Task.FromResult(Reach().GetValueOrDefault(id));

    public Task<byte[]?> LoadImageAsync(string id, StoredImage image, CancellationToken cancellationToken) =>
        Task.FromResult(Reach().ContainsKey(id) ? _images.GetValueOrDefault((id, image)) : null);

    public Task<bool> HasImagesAsync(string id, IReadOnlyList<StoredImage> images, CancellationToken cancellationToken) =>
        Task.FromResult(_images.ContainsKey((id, images[^1])));

    public void EvictImages() => _images.Clear();

    public Task SaveAsync(string id, StoredResponse response, IReadOnlyList<ReadOnlyMemory<byte>> images, CancellationToken cancellationToken)
    {
        Reach()[id] = response;
        foreach (var (image, content) in (response.Images ?? []).Zip(images))
            _images[(id, image)] = content.ToArray();
        return Task.CompletedTask;
    }

    public Task DeleteAsync(string id, CancellationToken cancellationToken)
    {
        Reach().TryRemove(id, out _);
        return Task.CompletedTask;
    }

    private ConcurrentDictionary<string, StoredResponse> Reach() => IsAway ? throw new StateStoreException("The store is away.") : _kept;
}
