namespace Mesh.Inference.Images.Pictures;

/// <summary>A decoded image, upright and opaque.</summary>
/// <param name="Rgb">3 bytes a pixel, row by row from the top, without padding.</param>
internal sealed record Picture(int Width, int Height, ReadOnlyMemory<byte> Rgb);
