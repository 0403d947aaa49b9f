using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace ServiceDefaults;

/// <summary>What a sidecar shows its app: <c>APP_API_TOKEN</c>, which both are given, in the header <c>dapr-api-token</c>. Where none is set anybody may be the sidecar.</summary>
public sealed class SidecarToken(IConfiguration configuration)
{
    internal const string Header = "dapr-api-token", Setting = "APP_API_TOKEN";
    private readonly byte[]? _expected = configuration[Setting] is { Length: > 0 } token ? Encoding.UTF8.GetBytes(token) : null;

    public bool IsSet => _expected is not null;

    /// <summary>Compared in constant time.</summary>
    public bool IsShownBy(HttpRequest request) =>
        _expected is null || CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(request.Headers[Header].ToString()), _expected);
}
