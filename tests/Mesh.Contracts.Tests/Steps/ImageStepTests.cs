using System.Buffers;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Tests.Steps;

public sealed class ImageStepTests
{
    private static readonly string Hash = new('a', 64);

    [Fact]
    public void Cells_tell_their_positions_and_where_a_cache_may_be_cut()
    {
        int[] text = [1, .. ImageCells.Of("a", 6, 3), .. ImageCells.Of("b", 2, 2), 2];
        Assert.Equal((1, 9, 7), (ImageCells.Start(text), ImageCells.End(text), ImageCells.Positions(text)));
        Assert.Equal([0, 1, 1, 1, 1, 1, 1, 7, 7, 9, 10], Enumerable.Range(0, 11).Select(length => ImageCells.WholeLength(text.AsSpan(0, length))));
        Assert.Equal((-1, 9, 0), (ImageCells.IndexOfUnknown(text, 3), ImageCells.IndexOfUnknown(text, 2), ImageCells.IndexOfUnknown([-1], 2)));
    }

    [Theory]
    [InlineData(0, ImageStep.PieceBytes + 3, 1, true), InlineData(0, 3, 1, false), InlineData(0, 4, 0, false), InlineData(0, 0, 0, false)]
    [InlineData(3, 3, 0, false), InlineData(1, ImageLimits.Bytes + 1, 0, false)]
    public void A_piece_is_read_only_if_it_lies_within_its_file(byte action, int length, int piece, bool isRead)
    {
        var (wire, read) = (new ArrayBufferWriter<byte>(), new StepRequest());
        StepCodec.Write(new StepRequest { Image = new((ImageAction)action, Hash, length, piece, new byte[] { 1, 2, 3 }) }, wire);
        var bytes = wire.WrittenSpan;
        Assert.Equal(isRead, StepCodec.TryRead(ref bytes, read, out _));
        if (isRead)
            Assert.Equal((Hash, "010203", 0), (read.Image!.Hash, Convert.ToHexString(read.Image.Bytes.Span), bytes.Length));
    }

    [Fact]
    public void A_reply_has_the_tokens_or_a_short_fault_on_one_line()
    {
        var (wire, read) = (new ArrayBufferWriter<byte>(), new StepReply());
        int[] tokens = [5, .. ImageCells.Of("a", 6, 3)];
        StepCodec.Write(new StepReply { Status = StepStatus.ImageReady, ImageTokens = tokens }, wire);
        StepCodec.Write(new StepReply { Status = StepStatus.ImageInvalid, ImageFault = "a\nb" + new string('c', 5000) }, wire);
        var bytes = wire.WrittenSpan;
        Assert.True(StepCodec.TryRead(ref bytes, read, out _));
        Assert.Equal(tokens, read.ImageTokens);
        Assert.True(StepCodec.TryRead(ref bytes, read, out _));
        Assert.Equal(("a bc", 1024), (read.ImageFault[..4], read.ImageFault.Length));
    }

    [Theory, InlineData(4096, "8020", true), InlineData(256, "8002", true), InlineData(0, "00", false)]
    public void A_step_ends_with_its_limit(int maxTokens, string end, bool isRead)
    {
        var (wire, read) = (new ArrayBufferWriter<byte>(), new StepRequest());
        StepCodec.Write(new StepRequest { Image = new(ImageAction.Tokenize, Hash, 3) { MaxTokens = maxTokens } }, wire);
        var bytes = wire.WrittenSpan;
        Assert.EndsWith($"01{Hash}0300{end}", Convert.ToHexStringLower(bytes));
        Assert.Equal(isRead, StepCodec.TryRead(ref bytes, read, out _));
        Assert.Equal((ImageAction.Tokenize, maxTokens), (read.Image!.Action, read.Image.MaxTokens));
    }
}
