using System.Collections.Concurrent;
using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Settings;
using Mesh.Contracts;
using Mesh.Contracts.Timing;
using Mesh.Governance.Canaries;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Client;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Clocks;
using Mesh.Ledger.Witnesses;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Nodes;

/// <param name="Status">Null: it did not answer in time.</param>
public sealed record NodeAnswer(string Name, NodeStatus? Status);

/// <summary>Who acknowledged an act, and who did not answer.</summary>
internal sealed record BroadcastResult(IReadOnlyList<Acknowledgement> Acknowledged, IReadOnlyList<string> Unreached);

/// <summary>The nodes of this mesh, all asked at once: one that does not answer holds up nobody else.</summary>
internal sealed partial class MeshNodes(
    GovernanceLedger ledger, Gateways gateways, IHttpClientFactory clients, IOptions<GovernanceOptions> governance, IOptions<ServiceOptions> options, TimeProvider time,
    LamportClock? lamport = null, FleetReplicas? replicas = null, ILogger<MeshNodes>? log = null)
{
    public const string Client = "nodes";

    /// <summary>The client for what routers answer to callers with an API key.</summary>
    public const string Routers = "routers";
    private readonly IReadOnlyDictionary<string, Uri> _urls = governance.Value.Urls();

    /// <summary>By the name of each node that speaks another protocol, what was logged of it.</summary>
    private readonly ConcurrentDictionary<string, string> _mismatches = [];

    /// <summary>The governed ones; none before genesis.</summary>
    public IReadOnlyList<MeshNode> Known => ledger.Opened.IsCompletedSuccessfully ? ledger.State.Configuration!.Nodes : [];

    /// <summary>Those that the settings name.</summary>
    public IReadOnlyCollection<string> Named => [.. _urls.Keys];

    public Uri? UrlOf(string name) => _urls.GetValueOrDefault(name) ?? (Known.FirstOrDefault(n => n.Name == name)?.Url is { } url && Uri.TryCreate(url, UriKind.Absolute, out var uri) ? uri : null);

    /// <summary>Whether its last status was refused for its protocol.</summary>
    public bool HasOtherProtocol(string name) => _mismatches.ContainsKey(name);

    public Uri? Router => RouterUrls.FirstOrDefault();

    public IEnumerable<Uri> RouterUrls => RouterNames.Select(UrlOf).OfType<Uri>();

    private IReadOnlyList<Fleet> Fleets => ledger.Opened.IsCompletedSuccessfully ? ledger.State.Configuration!.Fleets ?? [] : [];

    private IEnumerable<string> RouterNames => ledger.Opened.IsCompletedSuccessfully ? ledger.State.Configuration!.Routers.Select(router => router.Name) : [];

    public async Task<IReadOnlyList<NodeAnswer>> StatusesAsync(CancellationToken cancellationToken) =>
        await Task.WhenAll(Known.Select(async n => new NodeAnswer(n.Name, await StatusAsync(n.Name, cancellationToken))));

    public Task<NodeStatus?> StatusAsync(string name, CancellationToken cancellationToken) =>
        AskStatusAsync(name, (client, url) => client.StatusAsync(url, cancellationToken), cancellationToken);

    /// <summary>What each governed router, and each router fleet that reports, measured of a proposal that is tried.</summary>
    public async Task<IReadOnlyList<RouterReport>> CanariesAsync(string proposal, CancellationToken cancellationToken) =>
    [
        .. await Task.WhenAll(Known.Where(n => n.Kind == NodeKind.Router).Select(async n => new RouterReport(n.Name,
            FleetReplicas.CanaryIn((await StatusAsync(n.Name, cancellationToken))?.Canary) is { } report && report.Proposal == proposal ? report : null))),
        .. Fleets.Select(f => new RouterReport(f.Name, replicas?.CanaryOf(f.Name, proposal), IsFleet: true)).Where(fleet => fleet.Report is not null),
    ];

    /// <summary>The replicas of which something is not yet so, for a report. One that has been silent for a lease time has left.</summary>
    public string[] Replicas(Func<ReplicaReport, bool> isBehind) =>
    [
        .. from fleet in Fleets
           let count = replicas?.Of(fleet.Name, governance.Value.LeaseTime).Count(isBehind)
           where count > 0
           select $"{count} {(count == 1 ? "replica" : "replicas")} of {fleet.Name}",
    ];

    /// <summary>The most experts of a pool that could answer at a router, loaded or not; null: no router answers.</summary>
    /// <param name="family">Null: the default pool.</param>
    public async Task<int?> ExpertsOnlineAsync(string? family, CancellationToken cancellationToken) =>
        (await AskRoutersAsync(
            status => (int?)(PoolIn(status, family)?.GetProperty("phase").GetProperty("experts_online").GetInt32() ?? 0), cancellationToken)).Max();

    /// <summary>The experts that a test of the pool's mixture asks; null: no router has that pool.</summary>
    public async Task<string[]?> SampleOfAsync(string family, CancellationToken cancellationToken) =>
        (await AskRoutersAsync(status => PoolIn(status, family)?.GetProperty("sample").Deserialize<string[]>(), cancellationToken)).FirstOrDefault(s => s is { Length: > 0 });

    /// <returns>Each router's answer at <see cref="NamedThing.Path"/>; null: it gave none.</returns>
    public Task<string?[]> FindMissingAsync(string note, CancellationToken cancellationToken) =>
        Task.WhenAll(RouterNames.Select(name => TryAsync(name, async (_, url) =>
        {
            using var deadline = new Deadline(options.Value.NodeTimeout, time, cancellationToken);
            using var content = new StringContent(note);
            using var answer = await clients.CreateClient(Client).PostAsync(new Uri(url, NamedThing.Path), content, deadline.Token);
            return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(deadline.Token);
        }, cancellationToken)));

    /// <returns>Null: it did not answer.</returns>
    public Task<WitnessAnswer?> AddCheckpointAsync(string name, AddCheckpoint ask, CancellationToken cancellationToken) =>
        TryAsync(name, (client, url) => client.AddCheckpointAsync(url, ask, cancellationToken), cancellationToken);

    /// <returns>What the node then says of itself; null: it did not answer.</returns>
    public Task<NodeStatus?> TellAsync(string name, HeadNews news, CancellationToken cancellationToken) =>
        AskStatusAsync(name, (client, url) => client.TellAsync(url, news, cancellationToken), cancellationToken);

    /// <summary>Returns when the node wakes or is gone, or if it does not sleep at all. It does not throw unless it is cancelled.</summary>
    public Task SleepAsync(string name, string note, CancellationToken cancellationToken) => TryAsync(name, async (_, url) =>
    {
        var http = clients.CreateClient(Client);
        http.Timeout = Timeout.InfiniteTimeSpan;
        await new NodeClient(http, NodeSleep.MaxSleep + options.Value.NodeTimeout, time, lamport).SleepAsync(url, note, cancellationToken);
        return true;
    }, cancellationToken);

    public async Task<bool> ConfigureAsync(string name, ConfigurationReceipt receipt, CancellationToken cancellationToken) =>
        await TryAsync(name, (client, url) => client.ConfigureAsync(url, receipt, cancellationToken), cancellationToken) is not null;

    /// <returns>How many entries the node has then; null: it did not take them.</returns>
    public async Task<long?> GiveAsync(string name, LedgerPage page, CancellationToken cancellationToken) =>
        (await TryAsync(name, (client, url) => client.GiveAsync(url, page, cancellationToken), cancellationToken))?.Entries;

    /// <summary>The orders that a node knows; null: it did not answer. A router with API keys tells only their holders who halted the mesh, and why.</summary>
    public Task<ActsSnapshot?> ActsAsync(string name, CancellationToken cancellationToken)
    {
        var isRouter = Known.Any(n => n.Name == name && n.Kind == NodeKind.Router);
        return TryAsync(name, (client, url) => client.ActsAsync(url, cancellationToken), cancellationToken, isRouter ? Routers : Client);
    }

    /// <param name="names">Null: all.</param>
    public Task<BroadcastResult> HaltAsync(string note, IReadOnlyCollection<string>? names, CancellationToken cancellationToken) =>
        TellAllAsync(names, (client, url) => client.HaltAsync(url, note, cancellationToken), cancellationToken);

    public Task<BroadcastResult> ResumeAsync(string note, IReadOnlyCollection<string>? names, CancellationToken cancellationToken) =>
        TellAllAsync(names, (client, url) => client.ResumeAsync(url, note, cancellationToken), cancellationToken);

    private Task<NodeStatus?> AskStatusAsync(string name, Func<NodeClient, Uri, Task<NodeStatus>> ask, CancellationToken cancellationToken) =>
        TryAsync(name, async (client, url) =>
        {
            try
            {
                var status = await ask(client, url);
                _mismatches.TryRemove(name, out _);
                return status;
            }
            catch (NodeRefusedException refused) when (refused.Code == MeshProtocol.Code)
            {
                if (_mismatches.TryAdd(name, refused.Message) && log is not null)
                    LogMismatch(log, name, refused.Message);
                throw;
            }
        }, cancellationToken);

    private static JsonElement? PoolIn(JsonElement status, string? family) => status.GetProperty("pools").EnumerateArray().Cast<JsonElement?>()
        .FirstOrDefault(pool => family is null ? pool!.Value.GetProperty("default").GetBoolean() : pool!.Value.GetProperty("family").GetString() == family);

    /// <param name="read">Gets the answer to <c>GET /mesh/status</c>.</param>
    private Task<T?[]> AskRoutersAsync<T>(Func<JsonElement, T> read, CancellationToken cancellationToken) =>
        Task.WhenAll(RouterNames.Select(name => TryAsync(name, async (_, url) =>
        {
            using var deadline = new CancellationTokenSource(options.Value.NodeTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            return read(await clients.CreateClient(Routers).GetFromJsonAsync<JsonElement>(new Uri(url, "mesh/status"), either.Token));
        }, cancellationToken)));

    private async Task<BroadcastResult> TellAllAsync(IReadOnlyCollection<string>? names, Func<NodeClient, Uri, Task<Acknowledgement>> call, CancellationToken cancellationToken)
    {
        // A fleet's address leads to any one replica, or to none. All of them hear it from the witnesses.
        names ??= [.. Known.Select(n => n.Name).Union(_urls.Keys).Except(Fleets.Select(fleet => fleet.Name))];
        var answers = await Task.WhenAll(names.Select(async name => (name, answer: await TryAsync(name, call, cancellationToken))));
        return new([.. answers.Select(a => a.answer).OfType<Acknowledgement>()], [.. answers.Where(a => a.answer is null).Select(a => a.name)]);
    }

    private async Task<T?> TryAsync<T>(string name, Func<NodeClient, Uri, Task<T>> call, CancellationToken cancellationToken, string client = Client)
    {
        if (UrlOf(name) is { } own)
            return await TryAsync(own, call, client, lamport, cancellationToken);
        // A machine is reached through any gateway that it has dialled. Its stamps count for nothing: it is somebody else's.
        foreach (var gateway in gateways.Of(name))
            if (UrlOf(gateway) is { } url && await TryAsync(new Uri($"{url.AbsoluteUri.TrimEnd('/')}/machines/{name}"), call, client, null, cancellationToken) is { } answer)
                return answer;
        return default;
    }

    private async Task<T?> TryAsync<T>(Uri url, Func<NodeClient, Uri, Task<T>> call, string client, LamportClock? stamps, CancellationToken cancellationToken)
    {
        try
        {
            return await call(new(clients.CreateClient(client), options.Value.NodeTimeout, time, stamps), url);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or TimeoutException or OperationCanceledException or NodeRefusedException or JsonException or KeyNotFoundException)
        {
            return default;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Node {Node} is left out. {Mismatch}")]
    private static partial void LogMismatch(ILogger logger, string node, string mismatch);
}
