using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Governance.Http.Certificates;

/// <summary>The way to governance: <c>POST /governance/certificates</c>.</summary>
/// <param name="note">The signed order.</param>
public delegate Task<(HttpStatusCode Status, string Body)> CertificateOffice(string note, CancellationToken cancellationToken);

/// <summary>
/// A node's certificate of the mesh, asked for when it is first needed and renewed at half its time, and what it tells of others'. Until there is a genesis nobody knows anybody: then
/// connections are encrypted, and tickets alone say who may speak.
/// </summary>
public sealed class NodeCertificate : IDisposable
{
    /// <summary>.NET has no TLS 1.3 on macOS and Windows 10. Two ends that both have it use it.</summary>
    public const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private readonly Lazy<TlsIdentity> _identity;
    private readonly IMeshNode _node;
    private readonly CertificateOffice _office;
    private readonly TimeProvider _clock;
    private readonly SemaphoreSlim _asking = new(1);
    private readonly Lazy<X509Certificate2> _beforeGenesis = new(MakeOwn);
    private readonly ConditionalWeakTable<X509Certificate2, SslStreamCertificateContext> _contexts = [];
    private Task _renewing = Task.CompletedTask;

    public NodeCertificate(IMeshNode node, IConfiguration configuration, CertificateOffice office, TimeProvider clock)
    {
        (_node, _office, _clock) = (node, office, clock);
        _identity = new(() => new(Hosting.FleetOptions.IsReplica(configuration) ? ""
            : Path.Combine(Hosting.GovernanceOptions.DataFolder(configuration), "nodes", node.Name, "tls.pem")));
    }

    /// <summary>Whether it has one that others accept now. A replica's is of a key that the configuration lists.</summary>
    public bool IsHeld => _identity.Value.Certificate is { } held && held.NotAfter.ToUniversalTime() > _clock.GetUtcNow().UtcDateTime
        && CertifiedName.Read(held) is { } name && name.Mesh == _node.Configuration?.Mesh && (!name.IsFleet || FleetOf(name) is not null);

    /// <exception cref="AuthenticationException">There is none: governance does not sign it now.</exception>
    public async Task<X509Certificate2> GetAsync(CancellationToken cancellationToken)
    {
        if (!_node.IsGoverned)
            return _beforeGenesis.Value;
        var identity = _identity.Value;
        var now = _clock.GetUtcNow();
        if (identity.Certificate is not { } held || !IsHeld)
            await AskAsync(cancellationToken);
        else if (_node.FleetKey is { } key && !CertifiedName.Read(held)!.IsOf(key))
            await AskAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);   // both keys hold while one is replaced
        else if (now.UtcDateTime > held.NotAfter.ToUniversalTime() - MeshAuthority.Validity / 2 && _renewing.IsCompleted)
            _renewing = AskAsync(CancellationToken.None).ContinueWith(static _ => { }, TaskScheduler.Default);   // the old one still holds; the next call tries again
        return identity.Certificate!;
    }

    /// <summary>Whether a node or a fleet's replica of this kind shows a certificate.</summary>
    public bool IsOf(X509Certificate? shown, NodeKind kind) =>
        !_node.IsGoverned || Read(shown) is { IsMachine: false } name
        && (name.IsFleet ? FleetOf(name)?.Role : _node.Configuration?.Nodes.FirstOrDefault(n => name.IsOf(n.Verifier))?.Kind) == kind;

    /// <summary>The replica of a fleet that shows a certificate, whether or not its key still holds.</summary>
    public CertifiedName? ReplicaOf(X509Certificate? shown) => Read(shown) is { IsFleet: true } name ? name : null;

    /// <summary>Null: the fleet was revoked, or that key was replaced.</summary>
    public Fleet? FleetOf(CertifiedName replica) =>
        _node.Configuration?.FindFleet(replica.Name) is { } fleet && fleet.Verifiers.Any(replica.IsOf) ? fleet : null;

    /// <summary>The machine that shows a certificate, whether or not it was revoked.</summary>
    public CertifiedName? MachineOf(X509Certificate? shown) => Read(shown) is { IsMachine: true } name ? name : null;

    /// <summary>For a server, whoever it is that calls.</summary>
    /// <param name="admits">Whether a caller may go on; null asks nobody for a certificate that is needed.</param>
    public async ValueTask<SslServerAuthenticationOptions> ServeAsync(Func<X509Certificate?, bool>? admits, CancellationToken cancellationToken) => new()
    {
        ServerCertificateContext = ContextOf(await GetAsync(cancellationToken)),
        CertificateChainPolicy = MeshTrust.NoSystemRoots(),
        AllowTlsResume = false,   // a resumed session shows the certificate of before, or none
        EnabledSslProtocols = Protocols,
        ClientCertificateRequired = true,
        RemoteCertificateValidationCallback = (_, shown, _, _) => admits is null || admits(shown),
    };

    /// <summary>For a client that dials another node.</summary>
    /// <exception cref="AuthenticationException">This node has no certificate to show.</exception>
    public async Task<SslClientAuthenticationOptions> DialAsync(NodeKind kind, CancellationToken cancellationToken)
    {
        var own = await GetAsync(cancellationToken);
        return new()
        {
            EnabledSslProtocols = Protocols,
            ClientCertificateContext = ContextOf(own),
            CertificateChainPolicy = MeshTrust.NoSystemRoots(),
            AllowTlsResume = false,
            // Who it is counts, and not the name that it was dialled by. Nobody dials a fleet's replica, so none may pass for a gateway.
            RemoteCertificateValidationCallback = (_, shown, _, _) => IsOf(shown, kind) && ReplicaOf(shown) is null,
        };
    }

    public void Dispose()
    {
        if (_identity.IsValueCreated)
            _identity.Value.Dispose();
        if (_beforeGenesis.IsValueCreated)
            _beforeGenesis.Value.Dispose();
        _asking.Dispose();
    }

    private static X509Certificate2 MakeOwn()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=no mesh yet", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        return TlsCertificate.Of(made);
    }

    /// <summary>Without one, every handshake would look for the certificate's issuer among the system's.</summary>
    private SslStreamCertificateContext ContextOf(X509Certificate2 own) => _contexts.GetValue(own, static own => SslStreamCertificateContext.Create(own, null, offline: true));

    private CertifiedName? Read(X509Certificate? shown) =>
        _identity.Value.Certificate is { } own && _node.Configuration is { } configuration ? MeshTrust.Of(own, configuration.Mesh).Read(shown, _clock.GetUtcNow()) : null;

    private async Task AskAsync(CancellationToken cancellationToken)
    {
        var before = _identity.Value.Certificate;
        await _asking.WaitAsync(cancellationToken);
        try
        {
            // Another caller was first.
            if (!ReferenceEquals(before, _identity.Value.Certificate) && IsHeld)
                return;
            if (_node.Refusal is { } refusal)
                throw new AuthenticationException(refusal);
            if (_node.Configuration is not { } configuration
                || _node.Sign(_identity.Value.OrderOf(configuration.Mesh, _node.Fleet?.Name ?? _node.Name)) is not SignedNote order)
                throw new AuthenticationException("Certificates cannot be issued until this mesh is governed.");
            var (status, body) = await _office(order.ToString(), cancellationToken);
            if (status != HttpStatusCode.OK)
                throw new AuthenticationException($"Governance refused to sign this node's certificate ({(int)status}): {(body.Length > 300 ? body[..300] : body)}");
            _identity.Value.Take(JsonElement.Parse(body).GetProperty("certificate").GetBytesFromBase64());
        }
        catch (Exception fault) when (fault is HttpRequestException or TimeoutException or JsonException or KeyNotFoundException or FormatException or CryptographicException)
        {
            throw new AuthenticationException($"Failed to get this node's certificate from governance: {fault.Message}", fault);
        }
        finally
        {
            _asking.Release();
        }
    }
}
