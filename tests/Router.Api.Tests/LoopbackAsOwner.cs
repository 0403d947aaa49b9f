using System.Net;
using Mesh.Platform.Network;

namespace Router.Api.Tests;

/// <summary>For systems that cannot tell a connection's account. The tests' clients are the owner there too.</summary>
internal sealed class LoopbackAsOwner : LocalAccounts
{
    public override uint? Own => 1;

    public override uint? Of(IPEndPoint server, IPEndPoint client) => Own;
}
