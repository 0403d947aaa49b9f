using System.Net;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Platform.Network;
using Microsoft.Extensions.Options;
using ServiceDefaults;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Gateway;

/// <summary>Brings the requests of machines' doors straight to a router. Dapr would buffer streams, limit bodies and add the sidecar's token.</summary>
internal sealed class DoorRelay : IDisposable
{
    public const int MaxPerMachine = 64;

    /// <summary>Well below the router's limit of connections.</summary>
    private const int MaxRequests = 1024;

    private readonly IMeshNode _node;
    private readonly TimeProvider _time;
    private readonly IReadOnlyDictionary<string, Uri> _urls;
    private readonly DoorForwarder _forwarder;
    private readonly List<string> _running = [];

    public DoorRelay(IHttpForwarder forwarder, IMeshNode node, IOptions<GovernanceOptions> options, TimeProvider time)
    {
        (_node, _time, _urls) = (node, time, options.Value.Urls());
        _forwarder = new(forwarder, HttpHandlers.Direct(), Routers, DoorErrors.NoRouter);
    }

    public DoorFacts FactsFor(Machine machine, ConnectionInfo connection) => new(machine.HasDoor,
        connection.RemoteIpAddress is { } from && (IPAddress.IsLoopback(from) || from.Equals(connection.LocalIpAddress)) ? [.. Routers().Select(url => url.Port)] : [])
    {
        IsOwn = machine.Own,
        Version = _node.Configuration!.Version,
        AllowsAlone = AlonePolicy.Allows(_node),
        AddsByVote = _node.Configuration.Policy.GovernedRegistration,
        Machines = _node.Configuration.Machines?.Count ?? 0,
    };

    /// <param name="machine">The one whose certificate the connection shows.</param>
    public async Task SendAsync(HttpContext context, Machine machine, GatewayConnections connections)
    {
        if (await new DoorAccess(_node, machine.Name, machine.Key).ServeAsync(context, _ => ForwardAsync(context, machine, connections)) is var (code, message))
            await DoorErrors.SendAsync(context, StatusCodes.Status403Forbidden, code, message);
    }

    public void Dispose() => _forwarder.Dispose();

    private async Task ForwardAsync(HttpContext context, Machine machine, GatewayConnections connections)
    {
        // Probes are counted apart, so they neither take a request's place nor fail for lack of one.
        var counted = context.Request.Path == DoorProof.ProbePath ? $"probes of {machine.Name}" : machine.Name;
        if (!TryEnter(counted))
        {
            await DoorErrors.SendAsync(context, StatusCodes.Status429TooManyRequests, "rate_limit_exceeded",
                $"Too many requests are running. The limit is {MaxPerMachine} for each machine and {MaxRequests} for all. Please try again later.");
            return;
        }
        try
        {
            var path = new PathString(context.Request.Path.Value![DoorProof.Prefix.Length..]);
            var transform = new DoorTransform(path, PageRules.ForwardedHostOf(context.Request), DoorProof.Sign(_node, machine, _time.GetUtcNow()));
            if (await DoorForwarder.AdmitAsync(context))
                await connections.ExemptAsync(
                    context.Connection.Id, async () => await _forwarder.ReportAsync(context, await _forwarder.SendAsync(context, transform)));
        }
        finally
        {
            lock (_running)
                _running.Remove(counted);
        }
    }

    private bool TryEnter(string machine)
    {
        lock (_running)
        {
            if (_running.Count == MaxRequests || _running.Count(name => name == machine) == MaxPerMachine)
                return false;
            _running.Add(machine);
            return true;
        }
    }

    private IEnumerable<Uri> Routers() => _node.Configuration!.Routers
        .Select(node => _urls.GetValueOrDefault(node.Name) ?? (Uri.TryCreate(node.Url, UriKind.Absolute, out var url) ? url : null)).OfType<Uri>();
}
