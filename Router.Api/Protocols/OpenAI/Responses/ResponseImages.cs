using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Features.Images;
using Mesh.Features.Responses;
using Mesh.Store;
using Router.Api.Http;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>
/// The images and files of stored responses. No two responses share one, so an image has the owner of its response, and ends with it. It is
/// kept as it was sent, also for a model without a projector: the next turn may go to one that sees.
/// </summary>
internal static class ResponseImages
{
    /// <summary>Above the limit for a model that sees, since other models have none.</summary>
    private const int MaxImages = 1024;

    /// <summary>Those that are stored apart from their items.</summary>
    /// <exception cref="ApiException">They are too many or too large, or one of an earlier response cannot be read now.</exception>
    /// <exception cref="ImageException">One of an earlier response was evicted just now.</exception>
    public static async Task<List<(StoredImage Place, ReadOnlyMemory<byte> Json)>> CollectAsync(
        IReadOnlyList<ConversationItem> input, ImageAllowance allowance, CancellationToken cancellationToken)
    {
        var (images, bytes) = (new List<(StoredImage, ReadOnlyMemory<byte>)>(), 0L);
        foreach (var (item, said) in input.Index())
            foreach (var (index, part) in ItemImages.Numbered(said.Images, part => part.Source is SentFile))
            {
                var json = part.Source switch
                {
                    DeferredImage earlier => (await earlier.ReadAsync(allowance, cancellationToken)).Json,
                    SentFile file when await file.LoadAsync(allowance.Reserve, cancellationToken) is var data
                        && ItemImages.IsTakenOut(data.Span) => data,
                    SentImage sent when ItemImages.IsTakenOut(sent.Json.Span) => sent.Json,
                    // A URL may expire, or show another image by the next turn.
                    SentImage { File: { } file } sent when ItemImages.IsUrl(sent.Json.Span) => JsonSerializer.SerializeToUtf8Bytes(file.Bytes),
                    _ => default,
                };
                if (!json.IsEmpty)
                    images.Add((new(item, index, json.Length), json));
                if ((bytes += json.Length) > RequestLimits.ImageBytes || images.Count > MaxImages)
                    throw ApiErrors.Invalid("input",
                        $"At most {MaxImages} images and files with {RequestLimits.ImageBytes >> 20} MiB can be stored with a response. Send 'store': false.");
            }
        return images;
    }

    /// <summary>An item of a stored response, whose images are read when a model needs them.</summary>
    /// <param name="item">Its index in <see cref="StoredResponse.Input"/> and the output behind that.</param>
    public static ConversationItem Attach(ConversationItem read, ResponseStore store, string id, StoredResponse response, int item)
    {
        if (read.Images.Count == 0)
            return read;
        var stored = response.ImagesOf(item).ToDictionary(image => image.Index);
        return read with
        {
            Images = [.. ItemImages.Numbered(read.Images, part => part.Source is SentFile)
                .Select(one => stored.TryGetValue(one.Index, out var image) ? Deferred(one.Part, image) : one.Part)],
        };

        ImagePart Deferred(ImagePart part, StoredImage image)
        {
            if (part.Source is not SentFile file)
                return part with { Source = new DeferredImage(part.Source.Path, image.Length, ReadAsync) };
            file.Stored = ReadAsync;
            return part;

            async Task<byte[]> ReadAsync(CancellationToken token) =>
                await LoadAsync(store, id, image, token) ?? throw new ImageException("It is no longer stored.");
        }
    }

    /// <returns>Null: it was deleted or evicted just now.</returns>
    /// <exception cref="ApiException">503: the store does not answer.</exception>
    public static async Task<byte[]?> LoadAsync(ResponseStore store, string id, StoredImage image, CancellationToken cancellationToken)
    {
        try
        {
            return await store.LoadImageAsync(id, image, cancellationToken);
        }
        catch (StateStoreException e)
        {
            throw ResponseHistory.Unavailable(e);
        }
    }
}
