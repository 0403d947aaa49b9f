using System.Buffers.Text;
using System.Security.Cryptography;
using Mesh.Contracts.Texts;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Keys;

namespace Mesh.Governance.Http.Tests.Joining;

public sealed class JoinTokenTests
{
    private static readonly JoinToken Token = new("lab", "sam", new('a', 64), new('b', 64), RandomNumberGenerator.GetBytes(32), ["10.0.0.1:8443", "mesh.example:443"]);

    [Fact]
    public void It_says_all_of_itself_again()
    {
        var read = JoinToken.Parse(Token.ToString());
        Assert.Equal((Token.Mesh, Token.Machine, Token.Authority, Token.Invitation), (read.Mesh, read.Machine, read.Authority, read.Invitation));
        Assert.Equal(Token.Seed, read.Seed);
        Assert.Equal(Token.Gateways, read.Gateways);
    }

    [Fact]
    public void Line_breaks_of_terminals_and_mails_do_no_harm() =>
        Assert.Equal("sam", JoinToken.Parse("  " + string.Join("\r\n", Token.ToString().Chunk(40).Select(part => new string(part))) + "\n").Machine);

    [Fact]
    public void What_is_cut_off_changed_or_something_else_is_refused_in_words()
    {
        var text = Token.ToString();
        foreach (var length in new[] { 11, 40, text.Length - 1 })
            Assert.Contains("incomplete", Assert.Throws<FormatException>(() => JoinToken.Parse(text[..length])).Message);
        Assert.Contains("incomplete", Assert.Throws<FormatException>(() => JoinToken.Parse(text[..30] + (text[30] == 'A' ? 'B' : 'A') + text[31..])).Message);
        Assert.Contains("mesh invite", Assert.Throws<FormatException>(() => JoinToken.Parse("sk-mesh-abc")).Message);
    }

    [Fact]
    public void A_later_version_asks_for_an_upgrade_only_if_the_token_is_whole()
    {
        var bytes = Base64Url.DecodeFromChars(Token.ToString().AsSpan(JoinToken.Prefix.Length));
        bytes[0]++;
        Assert.Throws<FormatException>(() => JoinToken.Parse(JoinToken.Prefix + Base64Url.EncodeToString(bytes)));
        SHA256.HashData(bytes.AsSpan(..^4)).AsSpan(0, 4).CopyTo(bytes.AsSpan(^4..));
        Assert.Throws<NewerFormatException>(() => JoinToken.Parse(JoinToken.Prefix + Base64Url.EncodeToString(bytes)));
    }

    [Fact]
    public void It_is_known_as_a_secret() => Assert.True(Secrets.AreIn($"join with {Token} please"));
}
