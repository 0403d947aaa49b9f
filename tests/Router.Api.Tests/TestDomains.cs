using Mesh.Features.Apps;

namespace Router.Api.Tests;

/// <summary>For the routers whose node is governed although no governance runs.</summary>
internal sealed class TestDomains(MeshApps apps, TimeProvider time) : ReadOnlyDomains(apps, time)
{
    public string[] Locked { get; set; } = [];

    public override Task<string[]> ListAsync(CancellationToken cancellationToken) => Task.FromResult(Locked);
}
