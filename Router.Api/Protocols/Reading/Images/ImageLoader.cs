using Mesh.Chat.Turns;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.Reading.Images;

/// <summary>Gets the files that the protocols' readers found, and checks their sizes and headers.</summary>
internal sealed class ImageLoader(ImageFetcher fetcher, IHttpContextAccessor http, TimeProvider time) : IImageLoader
{
    /// <summary>For all images of a request together.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public async Task<IReadOnlyList<ImageFile>> LoadAsync(IReadOnlyList<ImageSource> sources, CancellationToken cancellationToken)
    {
        if (sources.Count > ImageLimits.Count)
            throw Refusal(sources[ImageLimits.Count], $"The request has too many images. The limit is {ImageLimits.Count}, earlier turns included.");
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var (files, allowance) = (new List<ImageFile>(sources.Count), new ImageAllowance(http.HttpContext));
        foreach (var source in sources)
            try
            {
                var image = source switch
                {
                    InvalidImage invalid => throw new ImageException(invalid.Reason),
                    DeferredImage deferred => await deferred.ReadAsync(allowance, cancellationToken),
                    _ => (SentImage)source,
                };
                files.Add(image.File ??= await ReadAsync(image, allowance, either.Token));
                allowance.Add(files[^1]);
            }
            catch (ImageException fault)
            {
                throw Refusal(source, fault.Message);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw Refusal(source, $"The request's images were not downloaded within {Timeout.TotalSeconds} seconds.");
            }
        return files;
    }

    private async Task<ImageFile> ReadAsync(SentImage image, ImageAllowance allowance, CancellationToken cancellationToken)
    {
        var text = ImageText.Unquote(image.Json);
        var bytes = ImageText.IsUrl(text.Span) ? await fetcher.FetchAsync(ImageText.UrlOf(text.Span), allowance, cancellationToken) : ImageText.Decode(text.Span, allowance);
        ImageHeader.Check(bytes.Span);
        return new(bytes);
    }

    private static ApiException Refusal(ImageSource source, string reason) => ApiErrors.InvalidImage(source.Path, reason);
}
