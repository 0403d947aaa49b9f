using Mesh.Contracts.Requests;
using Mesh.Pools;

namespace Mesh.Serving.Requests;

/// <summary>What a model without a projector says to images.</summary>
public static class ImageRefusal
{
    /// <exception cref="ApiException">The model does not see, and an image has a <see cref="ImagePart.Refusal"/>.</exception>
    public static void Check(IEnumerable<ImagePart> images, ModelLease model)
    {
        if (model.Sees || images.Select(image => image.Refusal).OfType<ApiException>().FirstOrDefault() is not { } refusal)
            return;
        throw model.Cards.Select(card => card.ProjectorRefusal).OfType<string>().FirstOrDefault() is { } cause
            ? new(refusal.Kind, $"{refusal.Message} {cause}", refusal.Parameter, refusal.Code)
            : refusal;
    }
}
