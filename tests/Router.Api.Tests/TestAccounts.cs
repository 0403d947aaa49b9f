using System.Net;
using Mesh.Platform.Network;

namespace Router.Api.Tests;

/// <summary>A client in memory is the owner. So are all the tests' clients on a system that cannot tell a connection's account.</summary>
internal sealed class TestAccounts : LocalAccounts
{
    public override uint? Own => base.Own ?? 1;

    public override uint? Of(IPEndPoint server, IPEndPoint client) =>
        client.Equals(MemoryConnection.ClientEnd) || !OperatingSystem.IsLinux() ? Own : base.Of(server, client);
}
