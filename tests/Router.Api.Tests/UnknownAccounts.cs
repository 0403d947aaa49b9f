using System.Net;
using Mesh.Platform.Network;

namespace Router.Api.Tests;

/// <summary>As on a system that cannot tell a connection's account.</summary>
internal sealed class UnknownAccounts : LocalAccounts
{
    public override uint? Own => null;

    public override uint? Of(IPEndPoint server, IPEndPoint client) => null;
}
