using System.Diagnostics;
using System.Net;
using Aspire.Hosting.MeshModels;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;

namespace AppHost.Dashboard;

/// <summary>
/// How AppHost gets past a router that asks for API keys. In a development mesh it signs in as the owner, as the console does.
/// In any other it needs <c>MESH_API_KEY</c>, as the <c>mesh</c> command does. It makes no key of its own.
/// </summary>
internal sealed class RouterAccess : IDisposable
{
    private const string KeyVariable = "MESH_API_KEY";

    private readonly RouterClient _router;
    private readonly OwnerSession _session;
    private readonly string? _key;
    private readonly bool _isGoverned;
    private bool? _hasOwner;

    public RouterAccess(MeshSettings mesh, MeshRouter router, IConfiguration configuration, TimeProvider time)
    {
        (_router, _session, _isGoverned) = (new(router, time, Prepare), new(mesh, time), mesh.IsGoverned);
        _key = configuration[KeyVariable]?.Trim() is { Length: > 0 } key && !key.Any(char.IsControl) ? key : null;
    }

    public bool HasKey => _key is not null;

    /// <summary>True while a development mesh is still creating its members.</summary>
    public bool MayGetOwner => _isGoverned && _hasOwner is null;

    public int? RequestsPerMinute => _router.RequestsPerMinute;

    /// <summary>Signs in only when the router refuses the call.</summary>
    public async Task<T> CallAsync<T>(Func<RouterClient, Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call(_router);
        }
        catch (RouterException fault) when (fault.Status == HttpStatusCode.Unauthorized)
        {
            // Asking for the owner wakes the mesh, so a "no" is remembered.
            if (_isGoverned && _hasOwner != false && await SignInAsync(cancellationToken) is not [])
                return await call(_router);
            var advice = MayGetOwner ? "The mesh asks for an API key until governance has started."
                : HasKey ? $"The router refuses {KeyVariable}: {fault.Message}"
                : $"The mesh asks for an API key. Start AppHost with {KeyVariable} set to one.";
            throw new RouterException(advice) { Status = fault.Status };
        }
    }

    /// <returns>The members as whom AppHost may sign. None if the mesh has no owner, or the owner's key is not here.</returns>
    public async Task<string[]> SignInAsync(CancellationToken cancellationToken)
    {
        var owner = await _router.GetAsync<Owner>("/mesh/owner", cancellationToken);
        // Only the router's word opens the key's file: nothing here signs with the key of a real member.
        if (owner is { Development: true, Members: [] } && _session.TryStart())
            owner = await _router.GetAsync<Owner>("/mesh/owner", cancellationToken);
        _hasOwner = owner.Starting ? null : owner.Members is not [];
        return owner.Members;
    }

    public void Dispose() => _session.Dispose();

    private void Prepare(HttpRequestMessage request)
    {
        // The services record no trace whose parent was not sampled.
        if (request.Method == HttpMethod.Get)
            request.Headers.Add("traceparent", $"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-00");
        if (_session.Secret is { } secret)
        {
            request.Headers.Add("x-mesh-owner", secret);
            request.Headers.Add("Origin", request.RequestUri!.GetLeftPart(UriPartial.Authority));
        }
        // The router would refuse even the owner for a wrong key.
        if (_key is not null && _hasOwner != true)
            request.Headers.TryAddWithoutValidation("x-api-key", _key);
    }

    private sealed record Owner(bool Development, bool Starting, string[] Members);
}
