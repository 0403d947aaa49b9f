using System.Diagnostics;
using Aspire.Hosting.MeshModels;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;

namespace AppHost.Dashboard;

/// <summary>
/// AppHost asks the router with its own token from the data folder, also in a locked mesh.
/// To halt or resume a development mesh, it signs in as the owner, as the console does.
/// </summary>
internal sealed class RouterAccess : IDisposable
{
    private static readonly TimeSpan GenesisTimeout = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly OwnerSession _session;
    private readonly TimeProvider _time;
    private readonly string? _token;

    public RouterAccess(MeshSettings mesh, MeshRouter router, TimeProvider time) =>
        (Router, _session, _time, _token) = (new(router, time, Prepare), new(mesh, time), time, LocalTokens.Read(mesh.Data, LocalTokens.AppHost));

    public RouterClient Router { get; }

    /// <returns>The members as whom AppHost may sign. None if the mesh has no owner, or the owner's key is not here.</returns>
    public async Task<string[]> SignInAsync(CancellationToken cancellationToken)
    {
        var owner = await Router.GetAsync<Owner>("/mesh/owner", cancellationToken);
        // A new mesh answers before it has members.
        for (var began = _time.GetTimestamp(); owner.Starting && _time.GetElapsedTime(began) < GenesisTimeout;)
        {
            await Task.Delay(PollInterval, _time, cancellationToken);
            owner = await Router.GetAsync<Owner>("/mesh/owner", cancellationToken);
        }
        // Only the router's word opens the key's file: nothing here signs with the key of a real member.
        if (owner is { Development: true, Members: [] } && _session.TryStart())
            owner = await Router.GetAsync<Owner>("/mesh/owner", cancellationToken);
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
        request.Headers.Add("x-api-key", _token);
    }

    private sealed record Owner(bool Development, bool Starting, string[] Members);
}
