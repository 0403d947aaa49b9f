using Mesh.Contracts.Settings;
using Mesh.Gateway;
using Microsoft.AspNetCore.Builder;

namespace Expert.Worker.Tests.Gateway;

public sealed class GatewayListenerTests
{
    [Theory, InlineData("", "127.0.0.1:8443"), InlineData("mesh.example", "mesh.example:8443"), InlineData("mesh.example:443", "mesh.example:443")]
    public void Machines_are_told_a_host_and_a_port(string host, string told) => Assert.Equal(told, Advertised(host));

    [Theory, InlineData("https://mesh.example"), InlineData("mesh.example:port"), InlineData("my mesh")]
    public void What_no_machine_could_dial_is_refused_by_its_name(string host) =>
        Assert.StartsWith("Mesh__Gateway__Host", Assert.Throws<SettingException>(() => Advertised(host)).Message);

    private static string Advertised(string host)
    {
        var listener = new GatewayListener();
        listener.Configure(WebApplication.CreateEmptyBuilder(new() { Args = ["--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Host={host}"] }));
        return listener.Advertised;
    }
}
