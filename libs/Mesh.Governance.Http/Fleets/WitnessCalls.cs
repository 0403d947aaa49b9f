using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Client;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Platform.Network;
using Microsoft.Extensions.Options;

namespace Mesh.Governance.Http.Fleets;

/// <summary>Calls to the witnesses, by a replica or by a witness that recovers.</summary>
internal sealed class WitnessCalls(IOptions<GovernanceOptions> options, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private readonly HttpClient _http = new(HttpHandlers.Direct(CallTimeout)) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly IReadOnlyDictionary<string, Uri> _urls = options.Value.Urls();

    /// <param name="withUnknown">Also the other names in the settings. The witnesses of now may be unknown to the genesis.</param>
    public IEnumerable<(string Name, Uri Url)> Addresses(MeshConfiguration configuration, bool withUnknown) =>
        from name in configuration.Nodes.Select(n => n.Name).Union(_urls.Keys.Where(name => withUnknown && configuration.FindFleet(name) is null))
        let url = _urls.GetValueOrDefault(name)
            ?? (Uri.TryCreate(configuration.Nodes.First(n => n.Name == name).Url, UriKind.Absolute, out var own) ? own : null)
        where url is not null
        select (name, url);

    public Task<SignedNews> FollowAsync(Uri witness, string note, CancellationToken cancellationToken) =>
        new NodeClient(_http, FleetNews.MaxWait + 2 * CallTimeout, clock).FollowAsync(witness, note, cancellationToken);

    public Task<string> WitnessedAsync(Uri witness, string nonce, CancellationToken cancellationToken) =>
        new NodeClient(_http, CallTimeout, clock).WitnessedAsync(witness, nonce, cancellationToken);

    /// <summary>Tells all witnesses, and returns when the first has stored the order.</summary>
    /// <exception cref="NodeRefusedException">None has.</exception>
    public async Task StoreAsync(MeshConfiguration configuration, string note, bool isHalt)
    {
        await foreach (var call in Task.WhenEach(Addresses(configuration, withUnknown: false).Select(w => TellAsync(w.Url, note, isHalt, CancellationToken.None))))
            if (await call)
                return;
        throw new NodeRefusedException(503, NodeRefusedException.NotDurable, isHalt
            ? "This replica is halted, but no witness has stored the halt, so other replicas may still answer. Send it again."
            : "No witness has stored the resume, so this replica stays halted. Send it again.");
    }

    /// <returns>Whether the witness has stored it.</returns>
    public async Task<bool> TellAsync(Uri witness, string note, bool isHalt, CancellationToken cancellationToken)
    {
        var client = new NodeClient(_http, CallTimeout, clock);
        try
        {
            await (isHalt ? client.HaltAsync(witness, note, cancellationToken) : client.ResumeAsync(witness, note, cancellationToken));
            return true;
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or TimeoutException or NodeRefusedException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _http.Dispose();
}
