using Router.Api.Tests.Clients;

namespace Router.Api.Tests.Features.Tools;

[Collection(nameof(ToolMesh)), Trait("Suite", "Full")]
public sealed class ToolClientTests(ToolMesh mesh)
{
    [SkippableFact]
    public async Task The_official_clients_approve_calls_and_search()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);

        var (results, output) = await NpmScript.RunAsync(
            packages!, "tools.mjs", ("MESH_URL", mesh.Reset().Router.Address.GetLeftPart(UriPartial.Authority)), ("MESH_KEY", mesh.Admin));

        Assert.True(results.Count == 7 && results.Values.All(error => error is null), output);
        Assert.Equal((3, 4), (mesh.Server.Calls.Count, mesh.Search.Queries.Count));
    }
}
