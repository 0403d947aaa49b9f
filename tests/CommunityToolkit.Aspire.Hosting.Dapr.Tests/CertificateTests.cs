using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using CommunityToolkit.Aspire.Hosting.Dapr.Certificates;
using Google.Protobuf;
using Grpc.Core;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Tests;

public sealed class CertificateTests : IDisposable
{
    private const string Token = "the token", Names = "2.5.29.17", Scheduler = "dapr-scheduler-server-0.dapr-scheduler-server.default.svc";
    private static readonly Authority Authority = new(TimeProvider.System);
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData("router", "", "spiffe://public/ns/default/router")]
    [InlineData("dapr-placement", "localhost", "spiffe://localhost/ns/default/dapr-placement")]
    [InlineData("dapr-scheduler", "localhost", "spiffe://localhost/ns/default/dapr-scheduler", $"{Scheduler}.cluster.local", $"{Scheduler}.localhost")]
    public async Task A_certificate_is_for_the_one_who_asks(string id, string domain, string uri, params string[] names)
    {
        var answer = await AskAsync(request => (request.Id, request.TrustDomain) = (id, domain));
        using var certificate = X509Certificate2.CreateFromPem(answer.WorkloadCertificate.ToStringUtf8());
        Assert.Equal(_key.ExportSubjectPublicKeyInfo(), certificate.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.Equal(certificate.NotAfter.ToUniversalTime(), answer.ValidUntil.ToDateTime());
        Assert.Equal(uri, certificate.GetNameInfo(X509NameType.UrlName, forIssuer: false));
        Assert.Equal(names, new X509SubjectAlternativeNameExtension(certificate.Extensions[Names]!.RawData).EnumerateDnsNames());
        using var anchors = X509Certificate2.CreateFromPem(Authority.Anchors);
        Assert.True(IsTrusted(certificate, anchors));
        using var other = X509Certificate2.CreateFromPem(new Authority(TimeProvider.System).Anchors);
        Assert.False(IsTrusted(certificate, other));
    }

    /// <summary>OpenSSL made the request in the form that Go gives that of Dapr 1.18: no subject, no attributes, and no parameters of the algorithm.</summary>
    [Fact]
    public async Task An_Ed25519_key_gets_a_certificate_unless_the_signature_is_forged()
    {
        var made = Convert.FromBase64String(
            "MH8wMwIBADAAMCowBQYDK2VwAyEAndU6OyD+cczsap7yMWMHdaE2gyfj6OpNj4bUE71KuAagADAFBgMrZXADQQ" +
            "AVJbITsB0c6G/WPbXVJOqRAY3+MgnnOoQaCAVkH2ZPfIc1rR/P2nDZd9FyLNKeUVee1fqIdT2oMYeZVz21wKwB");
        var answer = await AskAsync(Send);
        using var certificate = X509Certificate2.CreateFromPem(answer.WorkloadCertificate.ToStringUtf8());
        // Byte for byte: Go refuses an Ed25519 key that has parameters.
        Assert.Contains(Convert.ToHexString(Convert.FromBase64String("MCowBQYDK2VwAyEAndU6OyD+cczsap7yMWMHdaE2gyfj6OpNj4bUE71KuAY=")), Convert.ToHexString(certificate.RawData));
        Assert.Equal("spiffe://public/ns/default/router", certificate.GetNameInfo(X509NameType.UrlName, forIssuer: false));
        using var anchors = X509Certificate2.CreateFromPem(Authority.Anchors);
        // Only OpenSSL is known to build a chain to such a key.
        Assert.True(!OperatingSystem.IsLinux() || IsTrusted(certificate, anchors));

        made[^1] ^= 1;
        await RefusedAsync(StatusCode.InvalidArgument, Send);

        void Send(SignCertificateRequest request) => request.CertificateSigningRequest = ByteString.CopyFromUtf8(PemEncoding.WriteString("CERTIFICATE REQUEST", made));
    }

    [Theory]
    [InlineData("")]
    [InlineData("another token")]
    public async Task Without_the_token_there_is_none(string token) => await RefusedAsync(StatusCode.PermissionDenied, request => request.Token = token);

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    [InlineData("router/../governance")]
    [InlineData("router\n")]
    public async Task A_name_that_is_none_is_refused(string name)
    {
        await RefusedAsync(StatusCode.InvalidArgument, request => request.Id = name);
        await RefusedAsync(StatusCode.InvalidArgument, request => request.Namespace = name);
    }

    [Fact]
    public async Task A_broken_request_is_refused()
    {
        var whole = Request();
        var forged = Convert.FromBase64String(whole[PemEncoding.Find(whole).Base64Data]);
        forged[^1] ^= 1; // the end of its signature
        using var rsa = RSA.Create(2048);
        var foreign = new CertificateRequest("", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSigningRequestPem(); // Dapr makes elliptic keys
        foreach (var broken in new[] { "", "no PEM", Pem([0, 0, 0]), Pem(forged), foreign })
            await RefusedAsync(StatusCode.InvalidArgument, request => request.CertificateSigningRequest = ByteString.CopyFromUtf8(broken));

        static string Pem(byte[] content) => PemEncoding.WriteString("CERTIFICATE REQUEST", content);
    }

    private async Task RefusedAsync(StatusCode status, Action<SignCertificateRequest> change) =>
        Assert.Equal(status, (await Assert.ThrowsAsync<RpcException>(() => AskAsync(change))).StatusCode);

    private async Task<SignCertificateResponse> AskAsync(Action<SignCertificateRequest> change)
    {
        var request = new SignCertificateRequest { Id = "router", Namespace = "default", Token = Token, CertificateSigningRequest = ByteString.CopyFromUtf8(Request()) };
        change(request);
        return await new SentryService(Authority, Token).SignCertificate(request, null!);
    }

    /// <summary>As Dapr makes it: it names nobody.</summary>
    private string Request() => new CertificateRequest(new X500DistinguishedName(""), _key, HashAlgorithmName.SHA256).CreateSigningRequestPem();

    private static bool IsTrusted(X509Certificate2 certificate, X509Certificate2 anchor)
    {
        using var chain = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck } };
        chain.ChainPolicy.CustomTrustStore.Add(anchor);
        return chain.Build(certificate);
    }
}
