using System.Net;
using Mesh.Hosting.Serve.Phones;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using ZXing;
using ZXing.Common;
using ZXing.QrCode;

namespace Mesh.Tool.Tests.Serve;

public sealed class SignInLinkTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    private string Saved => File.ReadLines(Path.Combine(_data.Path, SignInLink.FileName)).First();

    public void Dispose() => _data.Dispose();

    [Fact]
    public void The_link_stays_the_same_until_its_key_is_revoked()
    {
        var (first, link) = (Publish(), Saved);
        Assert.StartsWith("http://[2001:db8::1]:8080/#key=sk-mesh-", link);
        Assert.Equal([new("phone", ApiKeyFile.HashOf(link.Split('=')[1]), ApiKeyRole.Invitation)], Keys.List());
        Assert.Equal(first.Lines, Publish().Lines);
        Keys.Revoke("phone");
        Publish();
        Assert.NotEqual(link, Saved);
    }

    [Fact]
    public void A_key_that_the_user_called_phone_stays()
    {
        Keys.Add("phone");
        Assert.Contains("revoke phone-2`", string.Concat(Publish().Lines));
        Assert.Equal(2, Keys.List().Count);
    }

    [Fact]
    public void The_shared_key_of_format_39_stays_with_its_user_and_the_link_gets_an_invitation()
    {
        var shared = new OwnApiKey("phone", Path.Combine(_data.Path, "phone-key"), Keys.FilePath).Read(out _);
        var before = Keys.List()[0];
        Publish();
        Assert.DoesNotContain(shared, Saved);
        Assert.Equal([before, new("phone-2", ApiKeyFile.HashOf(Saved.Split('=')[1]), ApiKeyRole.Invitation)], Keys.List());
    }

    [Fact]
    public void A_service_prints_neither_the_key_nor_its_code()
    {
        var link = Publish("--MESH_SERVICE=1");
        Assert.DoesNotContain(link.Lines, Secrets.AreIn);
        Assert.Empty(link.Code);
        Assert.True(Secrets.AreIn(Saved));
    }

    [Fact]
    public void The_code_reads_as_the_link()
    {
        var code = Publish().Code;
        byte[] pixels = [.. from line in code from half in "▀▄" from c in line select (byte)(c == '█' || c == half ? 255 : 0)];
        var picture = new RGBLuminanceSource(pixels, code[0].Length, 2 * code.Count, RGBLuminanceSource.BitmapFormat.Gray8);
        var hints = new Dictionary<DecodeHintType, object> { [DecodeHintType.PURE_BARCODE] = true };
        Assert.Equal(Saved, new QRCodeReader().decode(new(new HybridBinarizer(picture)), hints).Text);
    }

    private SignInLink Publish(params string[] settings) => SignInLink.Publish(
        new([IPAddress.IPv6Any], 8080, Keys.FilePath), ["2001:db8::1"], _data.Path, new ConfigurationBuilder().AddCommandLine(settings).Build(),
        Mesh.Accounts.Keys.QrCode.Draw);
}
