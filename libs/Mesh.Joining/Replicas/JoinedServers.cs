using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Governance.Http;
using Mesh.Joining.Lending;
using Mesh.Runner.Experts;
using Mesh.Runner.Http;
using Mesh.Servers.Relaying;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;

namespace Mesh.Joining.Replicas;

/// <summary>The servers that this machine brings. It tells the mesh their lists, and passes its requests on while it has the lease. Safe for concurrent use.</summary>
public sealed class JoinedServers(
    IReadOnlyList<ExpertSpec> all, Action<string> say, IMeshNode node, OnDemandLease lease, IHardwareSource hardware, IOptions<WorkerOptions> options, TimeProvider time,
    MeshWork work) : IAsyncDisposable
{
    private readonly ExpertSpec[] _specs = [.. all.Where(spec => spec.Source.Kind == SourceKind.Server)];
    private readonly ConcurrentDictionary<ExpertId, string> _said = [];
    private readonly ConcurrentDictionary<Task, bool> _running = [];
    private volatile JoinedServer[] _servers = [];
    private volatile bool _isLeaving;

    /// <summary>False if there is none, or if each has had a fault from the start that only a person can mend.</summary>
    public bool MayAnswer => _servers.Count(server => server.Listing is { IsRefused: true, Models.Count: 0 } && _said.ContainsKey(server.Spec.Id)) < _specs.Length;

    /// <summary>Once the machine has the genesis, by which the mesh knows its own requests.</summary>
    public void Start()
    {
        var via = new MeshVia(node);
        _servers = [.. _specs.Select(spec => new JoinedServer(spec, () => via.Value, Tell, time) { Tally = work.Tally })];
    }

    public IEnumerable<ExpertStatus> Describe() => _specs.Select(spec => Find(spec.Id.Value)?.Listing is not { } listing
        ? new ExpertStatus { Id = spec.Id, State = ExpertState.Loading, Reason = "Its machine is asking the server for its models." }
        : ExpertStatus.OfServer(spec.Id, _isLeaving ? listing with { Fault = "Its machine is leaving." } : listing) with
        {
            ServerExamples = ExampleQuestions.OrNull(spec.Examples),
            Computer = OwnComputer.With(hardware.Found.IsCompletedSuccessfully ? hardware.Found.Result : null),
        });

    public async Task<IResult> ServeAsync(string name, HttpContext context)
    {
        if (Find(name) is not { } server || _isLeaving)
            return Results.NotFound();
        if (await lease.WaitAsync(context.RequestAborted) is not { } held)
            return Results.Problem(HaltRule.Reason, statusCode: StatusCodes.Status503ServiceUnavailable);
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = ServerRelay.MaxRequestBytes;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, held);
        var serving = ServerRelay.ServeAsync(server, context.Request.Body, context.Response.Body, end.Token);
        _running[serving] = true;
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _running.TryRemove(serving, out _);
        if (!serving.IsCompletedSuccessfully)
            context.Abort();
        return Results.Empty;
    }

    /// <summary>Takes no more requests, and gives those that run some time to end.</summary>
    public async Task LeaveAsync()
    {
        _isLeaving = true;
        await Task.WhenAll(_running.Keys).WaitAsync(options.Value.DrainTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>For a rest. A server that cannot unload its models keeps them.</summary>
    public async Task UnloadAsync()
    {
        using var deadline = new CancellationTokenSource(options.Value.DrainTimeout, time);
        await Task.WhenAll(_servers.Select(server => server.UnloadUsedAsync(deadline.Token))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private static string NamesOf(ServerListing listing)
    {
        const int Shown = 5;
        return listing.Models.Count == 0 ? "no models yet"
            : string.Join(", ", listing.Models.Take(Shown).Select(model => model.Name)) + (listing.Models.Count > Shown ? $" and {listing.Models.Count - Shown} more" : "");
    }

    private JoinedServer? Find(string name) => Array.Find(_servers, server => server.Spec.Id.Value == name);

    private void Tell(JoinedServer server)
    {
        var line = server.Listing is { Fault: null } listing
            ? $"{listing.Program} at {server.Address.Url} offers the mesh {NamesOf(listing)}. Press Ctrl+C to leave."
            : $"The server at {server.Address.Url} cannot be asked. {server.Listing!.Fault}";
        if (_said.GetValueOrDefault(server.Spec.Id) != line)
            say(line);
        _said[server.Spec.Id] = line;
    }
}
