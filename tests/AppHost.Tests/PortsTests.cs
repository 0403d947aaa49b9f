using System.Net;
using System.Net.Sockets;
using AppHost.Starting;
using Mesh.Hosting.Starting;

namespace AppHost.Tests;

public sealed class PortsTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void The_dashboards_port_must_be_free_only_if_there_is_a_dashboard(bool hasDashboard)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = [$"--ASPNETCORE_URLS=http://{other.LocalEndpoint}"],
            DisableDashboard = !hasDashboard,
        });
        Assert.Equal(hasDashboard ? typeof(StartException) : null, Record.Exception(() => Ports.MustBeFree(builder))?.GetType());
    }
}
