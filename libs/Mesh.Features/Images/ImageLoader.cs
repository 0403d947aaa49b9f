using Mesh.Chat.Turns;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Images;

/// <summary>Gets the files that the protocols' readers found, and checks their sizes and headers.</summary>
public sealed class ImageLoader(ImageFetcher fetcher, ImageConverter converter, TimeProvider time) : IImageLoader
{
    /// <summary>For all images of a request together.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public async Task<IReadOnlyList<LoadedImage>> LoadAsync(IReadOnlyList<ImagePart> images, Action<long>? reserve, CancellationToken cancellationToken)
    {
        var tooMany = $"The request has too many images. The limit is {ImageLimits.Count}.";
        if (images.Where(image => image.IsInQuestion).ElementAtOrDefault(ImageLimits.Count) is { } beyond)
            throw Refusal(beyond.Source, tooMany);
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var (loaded, allowance) = (images.Select(_ => new LoadedImage(null, tooMany)).ToArray(), new ImageAllowance(reserve));
        // The question's come first and then the newest, so the limits leave out the oldest.
        foreach (var (i, image) in images.Index().OrderBy(one => one.Item.IsInQuestion ? int.MinValue : -one.Index).Take(ImageLimits.Count))
            if ((loaded[i] = await LoadOneAsync(image.Source)).Fault is { } reason && image.IsInQuestion)
                throw Refusal(image.Source, reason);
        return loaded;

        async Task<LoadedImage> LoadOneAsync(ImageSource source)
        {
            try
            {
                var image = source switch
                {
                    InvalidImage invalid => throw new ImageException(invalid.Reason),
                    DeferredImage deferred => await deferred.ReadAsync(allowance, cancellationToken),
                    _ => (SentImage)source,
                };
                allowance.Add(image.File ??= await ReadAsync(image, allowance, either.Token));
                return new(image.File);
            }
            catch (ImageException fault)
            {
                return new(null, fault.Message);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return new(null, $"The request's images were not downloaded within {Timeout.TotalSeconds} seconds.");
            }
        }
    }

    public Task<ReadOnlyMemory<byte>> ConvertAsync(ImageFile file, int maxPixels, CancellationToken cancellationToken) =>
        converter.ConvertAsync(file.WithoutMetadata, maxPixels, cancellationToken);

    private async Task<ImageFile> ReadAsync(SentImage image, ImageAllowance allowance, CancellationToken cancellationToken)
    {
        var text = ImageText.Unquote(image.Json);
        var bytes = ImageText.IsUrl(text.Span) ? await fetcher.FetchAsync(ImageText.UrlOf(text.Span), allowance, cancellationToken) : ImageText.Decode(text.Span, allowance);
        ImageHeader.Check(bytes.Span);
        return new(bytes);
    }

    private static ApiException Refusal(ImageSource source, string reason) => ApiErrors.InvalidImage(source.Path, reason);
}
