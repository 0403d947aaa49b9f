using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Certificates;

/// <summary>Dapr's sentry, as far as daprd, placement and scheduler need it: who knows the token gets a certificate.</summary>
internal sealed partial class SentryService(Authority authority, string token) : CA.CABase
{
    /// <summary>Of a process that names none, which is every daprd.</summary>
    private const string DefaultDomain = "public";

    public override Task<SignCertificateResponse> SignCertificate(SignCertificateRequest request, ServerCallContext context)
    {
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(request.Token), Encoding.UTF8.GetBytes(token)))
            throw new RpcException(new(StatusCode.PermissionDenied, "The token is not the one of this application."));
        var identity = new[] { request.TrustDomain is "" ? DefaultDomain : request.TrustDomain, request.Namespace, request.Id };
        if (!identity.All(Name().IsMatch))
            throw new RpcException(new(StatusCode.InvalidArgument, "Trust domain, namespace and id must be names of letters, digits, '.', '-' and '_'."));
        try
        {
            using var signed = authority.Sign(new(identity[0], identity[1], identity[2]), request.CertificateSigningRequest.ToStringUtf8());
            return Task.FromResult(new SignCertificateResponse
            {
                WorkloadCertificate = ByteString.CopyFromUtf8(signed.ExportCertificatePem()),
                ValidUntil = Timestamp.FromDateTime(signed.NotAfter.ToUniversalTime()),
            });
        }
        catch (Exception fault) when (fault is CryptographicException or ArgumentException)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, "The certificate signing request is broken, or its key is neither P-256 nor Ed25519."));
        }
    }

    [GeneratedRegex(@"^(?!\.{1,2}\z)[A-Za-z0-9._-]{1,64}\z")]
    private static partial Regex Name();
}
