using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Mesh.Contracts;
using Mesh.Contracts.Timing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Network;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

/// <summary>The mesh does not let this machine in; trying again does not help. The message is for people.</summary>
public sealed class JoinRefusedException(string message) : Exception(message)
{
    /// <summary>Set if the only trouble is that the mesh has no model for this machine.</summary>
    internal string? WhyNoModel { get; init; }
}

/// <summary>One gateway, as a machine dials it. Nothing is sent to whoever cannot show a certificate of the mesh.</summary>
internal sealed partial class GatewayClient : IDisposable
{
    private const int MostAnswerBytes = 4 << 20, MostQuestions = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20), ConnectPatience = TimeSpan.FromSeconds(5);
    private readonly HttpClient _http;
    private readonly MeshClock _clock;
    private string? _foreign;

    /// <param name="address"><c>host:port</c>.</param>
    public GatewayClient(
        string address, MeshTrust trust, TlsIdentity identity, MeshClock clock, Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null)
    {
        (Address, _clock) = (address, clock);
        var handler = HttpHandlers.Direct(ConnectPatience);
        handler.ConnectCallback = connect;
        handler.ActivityHeadersPropagator = null;
        // A tunnel shows the newest certificate, so it takes a connection of its own.
        handler.PooledConnectionLifetime = TimeSpan.Zero;
        handler.SslOptions = TlsOf(identity, shown => IsGateway(trust, shown));
        _http = new(handler)
        {
            BaseAddress = new($"https://{address}/"),
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MostAnswerBytes,
            DefaultRequestHeaders = { { MeshProtocol.Header, MeshProtocol.Text } },
        };
    }

    public string Address { get; }

    /// <summary>The node whose certificate was shown there last.</summary>
    public string? Node { get; private set; }

    /// <summary>The home whose certificate was shown there last, even if it was refused.</summary>
    public HomeNumber? Home { get; private set; }

    /// <summary>Set while it speaks another protocol, as of the last <see cref="AskAsync"/>.</summary>
    public string? Mismatch { get; private set; }

    /// <summary>Null: any home of the mesh is accepted.</summary>
    public NewestHome? Newest { get; init; }

    /// <summary>Whether the gateway's queue was full, or it closed the connection as it does when it has too many.</summary>
    public static bool IsBusy(HttpRequestException fault) => fault.StatusCode == HttpStatusCode.TooManyRequests
        || fault.GetBaseException() is IOException or SocketException { SocketErrorCode: SocketError.ConnectionReset };

    public static SslClientAuthenticationOptions TlsOf(TlsIdentity identity, Func<X509Certificate?, bool> accepts) => new()
    {
        EnabledSslProtocols = NodeCertificate.Protocols,
        AllowTlsResume = false,   // a resumed session shows the certificate of before, or none
        CertificateChainPolicy = MeshTrust.NoSystemRoots(),
        LocalCertificateSelectionCallback = (_, _, _, _, _) => identity.Certificate!,
        RemoteCertificateValidationCallback = (_, shown, _, _) => accepts(shown),
    };

    public async Task<DoorFacts> DoorAsync(CancellationToken cancellationToken) =>
        await GetAsync<DoorFacts>("door-facts", cancellationToken) ?? throw new JsonException("It did not say whether this machine may ask.");

    /// <summary>Also sets the clock.</summary>
    public async Task<MeshFacts> AskAsync(CancellationToken cancellationToken)
    {
        for (var question = 1; ; question++)
        {
            var started = _clock.GetTimestamp();
            var facts = await SendAsync(HttpMethod.Get, "mesh", null, cancellationToken);
            var told = facts.Deserialize(JoiningJson.Default.MeshFacts) ?? throw new JsonException("No reason was given.");
            // A clock that was wrong is still so by as long as the answer took, and the first one may take seconds: as long as a lease.
            if (!_clock.Set(DateTimeOffset.FromUnixTimeMilliseconds(told.Time), _clock.GetElapsedTime(started)) || question == MostQuestions)
                return told;
        }
    }

    /// <summary>It is told to a machine with a certificate alone.</summary>
    public async Task<string> GenesisAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await SendAsync(HttpMethod.Get, "genesis", null, cancellationToken)).GetRawText();
        }
        catch (JoinRefusedException refused)
        {
            throw new HttpRequestException($"{Address}: {refused.Message}", refused);   // it may be behind: governance says who belongs to the mesh
        }
    }

    /// <param name="note">A signed act.</param>
    public Task<JsonElement> PostAsync(string path, string note, CancellationToken cancellationToken) => SendAsync(HttpMethod.Post, path, note, cancellationToken);

    /// <summary>A connection on which the gateway asks and this machine answers.</summary>
    /// <exception cref="AuthenticationException">The certificate is not taken: it takes a new one, which a machine that was revoked does not get.</exception>
    public async Task<Stream> DialAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Patience, _clock, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Get, "tunnel") { Version = HttpVersion.Version11, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new(MachineTunnel.Protocol));
        var response = await TryAsync(token => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token), deadline.Token, cancellationToken);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
            return await response.Content.ReadAsStreamAsync(cancellationToken);   // whoever disposes it ends the connection
        using (response)
        {
            var why = DetailOf(await response.Content.ReadAsStringAsync(deadline.Token));
            throw response.StatusCode switch
            {
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new AuthenticationException(why),
                _ => new HttpRequestException($"{Address} answers {(int)response.StatusCode}: {why}"),
            };
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<JsonElement> SendAsync(HttpMethod method, string path, string? note, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Patience, _clock, cancellationToken);
        using var request = new HttpRequestMessage(method, path) { Content = note is null ? null : new StringContent(note) };
        using var response = await TryAsync(token => _http.SendAsync(request, token), deadline.Token, cancellationToken);
        // Every connection begins with one of these two.
        if (path is "mesh" or "knocks" && (Mismatch = MeshProtocol.Mismatch(MeshProtocol.Of(response), MeshProtocol.Home, "this machine")) is { } mismatch)
            throw new HttpRequestException(mismatch);
        if (response.IsSuccessStatusCode)
            return await response.Content.ReadFromJsonAsync<JsonElement>(deadline.Token);
        var why = DetailOf(await response.Content.ReadAsStringAsync(deadline.Token));
        // 408 and 429 are about the line and the moment.
        var status = (int)response.StatusCode;
        throw status is >= 400 and < 500 and not (408 or 429)
            ? new JoinRefusedException(why)
            : new HttpRequestException($"{Address} answers {status}: {why}", null, response.StatusCode);
    }

    /// <summary>With words for what people can do something about.</summary>
    private async Task<HttpResponseMessage> TryAsync(Func<CancellationToken, Task<HttpResponseMessage>> send, CancellationToken either, CancellationToken cancellationToken)
    {
        _foreign = null;
        try
        {
            return await send(either);
        }
        catch (HttpRequestException fault) when (fault.HttpRequestError == HttpRequestError.SecureConnectionError)
        {
            throw new HttpRequestException(_foreign ?? $"{Address} does not speak TLS as a gateway does, or has no certificate yet.", fault);
        }
        catch (HttpRequestException fault)
        {
            throw new HttpRequestException(
                $"{Address} cannot be reached: {(fault.InnerException ?? fault).Message.TrimEnd('.')}.{LocalNetworkPrivacy.AdviceFor(fault)}", fault);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HttpRequestException($"{Address} does not answer.");
        }
    }

    /// <summary>When it is valid is not asked: this machine's clock may be wrong. The configuration says which nodes there are.</summary>
    /// <returns>Null: it is no node of this mesh.</returns>
    public static string? NodeOf(MeshTrust trust, X509Certificate? shown) =>
        shown is X509Certificate2 certificate && trust.Read(certificate, certificate.NotAfter.ToUniversalTime() - MeshAuthority.Validity / 2)
            is { IsMachine: false, IsFleet: false } node ? node.Name : null;

    private bool IsGateway(MeshTrust trust, X509Certificate? shown)
    {
        if (NodeOf(trust, shown) is { } node)
        {
            var home = HomeNumber.Of((X509Certificate2)shown!);
            (Node, Home) = (node, home);
            if (Newest?.Accepts(home) != false)
                return true;
            _foreign = $"The gateway at {Address} is an old home of this mesh, which was restored from a backup since. "
                + "This machine refuses it. `mesh join ADDRESS` names the new home.";
            return false;
        }
        _foreign = $"The server at {Address} is not a gateway of this mesh: the mesh's authority did not sign its certificate. Nothing was sent to it.";
        if (MeshTrust.MeshOfNode(shown) is not null)
            _foreign += $" {GatewayProbe.LostHome}";
        return false;
    }

    private static string DetailOf(string body)
    {
        try
        {
            return JsonElement.Parse(body).GetProperty("detail").GetString() ?? body;
        }
        catch (Exception fault) when (fault is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return body.Length <= 300 ? body : body[..300];
        }
    }
}
