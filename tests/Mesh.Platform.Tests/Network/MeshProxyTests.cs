using System.Net;
using System.Net.NetworkInformation;
using Mesh.Platform.Network;

namespace Mesh.Platform.Tests.Network;

public sealed class MeshProxyTests
{
    private static readonly WebProxy Outside = new("http://proxy.invalid:3128", false, [@"mirror\.invalid"], new NetworkCredential("ann", "secret"));
    private readonly MeshProxy _proxy = new(Outside, [new("http://Router-Dapr:3500"), new("http://[2001:db8::7]:8080")]);

    [Theory]
    [InlineData("http://127.0.0.1:8080"), InlineData("http://127.8.0.1"), InlineData("https://LOCALHOST:1"), InlineData("http://[::1]:8080"), InlineData("http://mesh.localhost")]
    [InlineData("http://router-dapr:50001"), InlineData("https://[2001:db8::7]"), InlineData("https://mirror.invalid")]
    public void This_machine_the_parts_of_the_mesh_and_what_the_user_exempts_are_reached_directly(string url)
    {
        Assert.True(_proxy.IsBypassed(new(url)));
        Assert.Null(_proxy.GetProxy(new(url)));
    }

    [Fact]
    public void This_machine_is_known_by_its_name_and_by_its_addresses()
    {
        var addresses = NetworkInterface.GetAllNetworkInterfaces().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(own => own.Address)
            .Where(address => !address.IsIPv6LinkLocal).Select(address => $"{new IPEndPoint(address, 8080)}");
        Assert.All(addresses.Append(Dns.GetHostName()), host => Assert.True(_proxy.IsBypassed(new($"http://{host}"))));
    }

    [Theory, InlineData("https://huggingface.co"), InlineData("https://router-dapr.invalid"), InlineData("http://localhost.invalid"), InlineData("http://203.0.113.5")]
    public void Everything_else_goes_through_the_proxy_with_its_password(string url)
    {
        Assert.False(_proxy.IsBypassed(new(url)));
        Assert.Equal(Outside.Address, _proxy.GetProxy(new(url)));
        Assert.Same(Outside.Credentials, _proxy.Credentials);
    }
}
