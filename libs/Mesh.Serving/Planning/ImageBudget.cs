using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;

namespace Mesh.Serving.Planning;

/// <summary>Chooses the limit on an image's tokens. The router does that, because all replicas must read the same tokens.</summary>
internal static class ImageBudget
{
    /// <param name="setting">Replaces the default, and also bounds high detail. Null: not set.</param>
    /// <param name="replicas">The <see cref="ProjectorCard.ImageTokens"/> of each one that may answer.</param>
    public static int Of(ImageDetail detail, int? setting, int?[] replicas) => detail switch
    {
        ImageDetail.Low => Math.Min(setting ?? ImageTokenLimits.Low, ImageTokenLimits.Low),
        ImageDetail.High => setting ?? ImageTokenLimits.Max,
        _ => setting ?? replicas.Min() ?? ImageTokenLimits.Cpu,
    };

    /// <summary>The same limit in pixels, for a model that reads files. A token is about 32 by 32, and the default is the server's.</summary>
    public static int PixelsOf(ImageDetail detail, int? setting) =>
        Of(detail, setting, [ImageTokenLimits.Max]) is < ImageTokenLimits.Max and var tokens ? tokens * 32 * 32 : ImageLimits.Pixels;
}
