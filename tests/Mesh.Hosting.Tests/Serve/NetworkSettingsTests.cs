using Mesh.Contracts.Settings;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Serve;

public sealed class NetworkSettingsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData("--port 9000"), InlineData("--host localhost"), InlineData("--host 127.0.0.1"), InlineData("--host ::ffff:127.0.0.1")]
    public async Task Localhost_opens_nothing(string words) => Assert.Null(await ReadAsync(words));

    [Theory]
    [InlineData("203.0.113.9", "not an address of this"), InlineData("224.0.0.1", "not an address of this")]
    [InlineData("[2001:db8::9]", "not an address of this"), InlineData("fe80::1", "link-local"), InlineData("::1", "only this computer")]
    [InlineData("0.0.0.0:80", "--port"), InlineData("[::]:80", "--port"), InlineData("http://desk", "only an address")]
    [InlineData("0", "not an IP address"), InlineData("192.168.1", "not an IP address"), InlineData("*", "not an IP address")]
    [InlineData("localhost --cert a", "--cert needs --host"), InlineData("0.0.0.0 --cert-key a", "--cert-key needs --cert")]
    public async Task A_wrong_host_is_explained(string words, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<StartException>(() => ReadAsync($"--host {words}"))).Message);

    [Theory, InlineData("@a.crt"), InlineData("@a.crt --cert-key @a.key")]
    [InlineData($"@a.pfx --Mesh:CertificatePassword={TestCertificate.Password}")]
    public async Task The_link_takes_the_name_in_the_certificate(string words)
    {
        TestCertificate.Write(PathOf("a"));
        Assert.Equal([TestCertificate.Name], (await ReadAsync($"--host 0.0.0.0 --cert {words}"))!.Names);
    }

    [Theory]
    [InlineData("@none", "does not exist"), InlineData("@a.key", "no certificate"), InlineData("@a.crt --cert-key @a.crt", "no private key")]
    [InlineData("@a.crt --cert-key @old.key", "key of the certificate"), InlineData("@old.crt", "expired"), InlineData("@a.pfx", "password")]
    [InlineData("@empty", "not a PEM or PFX")]
    public async Task A_wrong_certificate_is_explained(string words, string message)
    {
        TestCertificate.Write(PathOf("a"));
        TestCertificate.Write(PathOf("old"), days: -1);
        _folder.Write("empty", "");
        Assert.Contains(message, (await Assert.ThrowsAsync<StartException>(() => ReadAsync($"--host 0.0.0.0 --cert {words}"))).Message);
    }

    [Fact]
    public async Task A_renewed_certificate_is_taken_and_a_broken_one_is_not()
    {
        var first = TestCertificate.Write(PathOf("a"));
        var certificate = (await ReadAsync("--host 0.0.0.0 --cert @a.crt"))!.Certificate!;
        File.Delete(PathOf("a.key"));
        Assert.Throws<SettingException>(certificate.Refresh);
        certificate.Refresh();
        Assert.Equal(first, certificate.Context.TargetCertificate.Thumbprint);
        var second = TestCertificate.Write(PathOf("a"));
        certificate.Refresh();
        Assert.Equal(second, certificate.Context.TargetCertificate.Thumbprint);
    }

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <param name="words">An @ marks a file in the test's folder.</param>
    private Task<NetworkSettings?> ReadAsync(string words)
    {
        var settings = Arguments.Read([.. words.Split(' ').Select(word => word is ['@', .. var name] ? PathOf(name) : word)]);
        return NetworkSettings.ReadAsync(new ConfigurationBuilder().AddCommandLine(settings).Build(), TimeProvider.System, default);
    }
}
