using System.Net;
using System.Net.Sockets;
using Mesh.Platform.Network;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Network;

public sealed class LocalAccountsTests
{
    private readonly LocalAccounts _accounts = new();

    [SkippableTheory, InlineData(0u), InlineData(1001u)]
    public void A_connection_has_the_account_of_its_socket_until_that_is_closed(uint account)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = OtherAccount.OpenSocket(account);
        client.Connect(listener.LocalEndpoint);
        using var accepted = listener.AcceptSocket();
        var (server, peer) = ((IPEndPoint)accepted.LocalEndPoint!, (IPEndPoint)accepted.RemoteEndPoint!);
        Assert.Equal(account, _accounts.Of(server, peer));
        client.Shutdown(SocketShutdown.Send);
        Assert.Equal(account, _accounts.Of(server, peer));
        client.Close();
        Assert.Null(_accounts.Of(server, peer));
    }

    [Fact]
    public void A_listener_on_the_callers_port_and_a_caller_elsewhere_have_no_account()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var server = new IPEndPoint(IPAddress.Loopback, 1);
        Assert.Null(_accounts.Of(server, (IPEndPoint)listener.LocalEndpoint));
        Assert.Null(_accounts.Of(server, new(IPAddress.Parse("192.0.2.7"), 5000)));
    }
}
