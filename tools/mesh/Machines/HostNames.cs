using Mesh.Tool.Client;

namespace Mesh.Tool.Machines;

/// <summary>What people call the computers of workers and gateways. The JSON keeps the workers' own names.</summary>
internal sealed class HostNames(IReadOnlyList<MachineFacts> workers, IReadOnlyList<GatewayAnswer> gateways)
{
    /// <summary>Workers that share a computer need their own names too.</summary>
    public string Of(MachineFacts machine) => machine.HostName is not { } host || host == machine.Name ? machine.Name
        : workers.Count(worker => worker.HostName == host) > 1 ? $"{host} ({machine.Name})" : host;

    public IEnumerable<string> OfGateways(IEnumerable<string> names) => names.Select(OfGateway).Distinct();

    /// <summary>A gateway that runs no models tells no host name. Another one at the same address does.</summary>
    private string OfGateway(string name) => gateways.Where(other => AddressOf(other.Name) == AddressOf(name)).Select(other => other.Name).Prepend(name)
        .Select(gateway => workers.FirstOrDefault(worker => worker.Name == gateway)?.HostName).FirstOrDefault(host => host is not null) ?? name;

    private string? AddressOf(string gateway) =>
        gateways.FirstOrDefault(one => one.Name == gateway)?.Address is { } address ? address[..Math.Max(0, address.LastIndexOf(':'))] : null;
}
