using Mesh.Contracts.Steps;
using Mesh.Inference.Images;

namespace Mesh.Inference.Tests.Images;

public sealed class ImageCacheTests
{
    [Fact]
    public void Two_senders_of_one_file_fill_it_once()
    {
        var (cache, step) = (new ImageCache(1 << 20), new ImageStep(ImageAction.Upload, "a", ImageStep.PieceBytes + 1));
        var (first, last) = (step with { Bytes = new byte[ImageStep.PieceBytes] }, step with { Piece = 1, Bytes = new byte[] { 7 } });
        Assert.Equal([0, 1, 1, 2, 2], new[] { last, first, first, last, first }.Select(piece => cache.Receive(piece).Pieces).ToList());
        Assert.Equal(7, cache.Receive(last).File![^1]);
    }

    [Fact]
    public void Old_images_go_and_the_newest_embeddings_stay_however_large()
    {
        var cache = new ImageCache(100);
        var (older, newer) = (Add("a"), Add("b"));
        cache.Receive(new(ImageAction.Upload, "c", 200, 0, new byte[200]));
        Assert.Null(cache.Find(older.Tokens));
        Assert.Same(newer, cache.Find(newer.Tokens));

        EncodedImage Add(string hash)
        {
            var image = EncodedImage.Of(hash, [new([], Cells: 4)], _ => new float[1000]);
            cache.Add(new(ImageAction.Encode, hash, 1), image);
            return image;
        }
    }
}
