using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Platform.Network;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Mesh.Accounts.SignIn;

/// <summary>
/// The provider's metadata and signing keys. Safe for concurrent use.
/// IdentityModel's own cache would refuse the first tokens of a new key, and report an outage as a wrong token.
/// </summary>
public sealed partial class OidcProvider(OidcOptions options, TimeProvider time, ILogger<OidcProvider> log) : IDocumentRetriever, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10), MaxAge = TimeSpan.FromMinutes(10);

    /// <summary>Anybody can send a token with an unknown key, which must not flood the provider.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<Reading>? _reading;
    private volatile Reading? _last, _good;

    public HttpClient Client { get; } = new(HttpHandlers.Proxied()) { Timeout = Timeout, MaxResponseContentBufferSize = 1 << 20 };

    public static ApiException Unavailable() =>
        new(ErrorKind.Unavailable, "The company's sign-in provider is unavailable. Please try again later. API keys still work.", code: "provider_unavailable")
        {
            RetryAfter = TimeSpan.FromSeconds(5),
        };

    /// <summary>While the provider is down, this is what it said last.</summary>
    /// <exception cref="ApiException">503: it has never answered.</exception>
    public async Task<OpenIdConnectConfiguration> GetAsync(CancellationToken cancellationToken)
    {
        if (_good is not { } good)
            return await RefreshAsync(cancellationToken);
        if (time.GetElapsedTime(good.At) < MaxAge)
            return good.Metadata!;
        // Only the requests that discover an outage wait for it.
        var (wasUp, reading) = (_last == good, ReadOnceAsync());
        return (wasUp ? (await reading.WaitAsync(cancellationToken)).Metadata : null) ?? good.Metadata!;
    }

    /// <exception cref="ApiException">503.</exception>
    public async Task<OpenIdConnectConfiguration> RefreshAsync(CancellationToken cancellationToken) =>
        (await ReadOnceAsync().WaitAsync(cancellationToken)).Metadata ?? throw Unavailable();

    public Task<string> GetDocumentAsync(string address, CancellationToken cancel) =>
        OidcOptions.IsSafe(address) ? Client.GetStringAsync(address, cancel) : throw new InvalidDataException("Its keys are not at an https address.");

    public void Dispose() => Client.Dispose();

    private Task<Reading> ReadOnceAsync()
    {
        lock (_gate)
        {
            var wait = _last is { } last ? Pause - time.GetElapsedTime(last.At) : TimeSpan.Zero;
            if (_reading is { IsCompleted: false } || (wait > TimeSpan.Zero && _last != _good))
                return _reading!;
            return _reading = Task.Run(() => ReadAsync(wait));
        }
    }

    private async Task<Reading> ReadAsync(TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
            await Task.Delay(wait, time);
        using var deadline = new Deadline(Timeout, time, CancellationToken.None);
        try
        {
            var metadata = await OpenIdConnectConfigurationRetriever.GetAsync(
                $"{options.Authority.TrimEnd('/')}/.well-known/openid-configuration", this, deadline.Token);
            if (string.IsNullOrEmpty(metadata.Issuer) || metadata.SigningKeys.Count == 0)
                throw new InvalidDataException("It names no issuer, or no signing key.");
            if (options.ClientId is not "" && !(OidcOptions.IsSafe(metadata.AuthorizationEndpoint) && OidcOptions.IsSafe(metadata.TokenEndpoint)))
                throw new InvalidDataException("Its sign-in is not at an https address.");
            return _last = _good = new(metadata, time.GetTimestamp());
        }
        catch (Exception fault) when (fault is not OutOfMemoryException)   // the library's parsers throw many kinds
        {
            if (_last == _good)
                LogDown(options.Authority, fault.Message);
            return _last = new(null, time.GetTimestamp());
        }
    }

    /// <param name="metadata">Null: it failed.</param>
    private sealed class Reading(OpenIdConnectConfiguration? metadata, long at)
    {
        public OpenIdConnectConfiguration? Metadata => metadata;
        public long At => at;
    }

    [LoggerMessage(LogLevel.Warning, "Cannot read the sign-in provider {Authority} (Mesh__Oidc__Authority). API keys still work. {Reason}")]
    private partial void LogDown(string authority, string reason);
}
