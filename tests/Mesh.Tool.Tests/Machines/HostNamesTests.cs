using Mesh.Tool.Client;
using Mesh.Tool.Machines;

namespace Mesh.Tool.Tests.Machines;

public sealed class HostNamesTests
{
    [Fact]
    public void The_two_gateways_of_a_desktop_are_one_computer()
    {
        var desk = Worker("worker-1", "desk");
        var hosts = new HostNames([desk], [new("worker-1", "192.0.2.1:8443"), new("worker-2", "192.0.2.1:8444"), new("far", "192.0.2.9:8443")]);
        Assert.Equal("desk", hosts.Of(desk));
        Assert.Equal(["desk", "far"], hosts.OfGateways(["worker-2", "worker-1", "far"]));
    }

    [Fact]
    public void Workers_keep_their_names_on_one_computer_and_without_a_host_name()
    {
        MachineFacts[] workers = [Worker("worker-1", "desk"), Worker("worker-2", "desk"), Worker("old", null)];
        Assert.Equal(["desk (worker-1)", "desk (worker-2)", "old"], workers.Select(new HostNames(workers, []).Of));
    }

    private static MachineFacts Worker(string name, string? host) => new(name, "worker", "ready", "own", null, [], 0, null, 0, 0, HostName: host);
}
