namespace Mesh.Contracts.Tests;

public sealed class MeshProtocolTests
{
    [Fact]
    public void The_sentence_names_the_older_program()
    {
        Assert.Null(MeshProtocol.Mismatch(MeshProtocol.Number, "the worker", "the router"));
        Assert.Equal(
            $"Upgrade the worker: it speaks an older protocol than the router (0, not {MeshProtocol.Number}), so install the same release and start it again.",
            MeshProtocol.Mismatch(0, "the worker", "the router"));
        Assert.StartsWith("Upgrade the router:", MeshProtocol.Mismatch(MeshProtocol.Number + 1, "the worker", "the router"));
    }

    [Theory, InlineData(null), InlineData(""), InlineData("-1"), InlineData("1,1"), InlineData("99999999999")]
    public void What_is_no_number_counts_as_none(string? header) => Assert.Equal(0, MeshProtocol.Parse(header));
}
