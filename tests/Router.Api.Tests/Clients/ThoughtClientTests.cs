using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Clients;

/// <summary>Clients from npm, unchanged, with a model that thinks.</summary>
[Trait("Suite", "Full")]
public sealed class ThoughtClientTests(ThinkingModel model) : IClassFixture<ThinkingModel>
{
    [SkippableFact]
    public async Task Clients_find_the_thoughts_where_they_look_for_them()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);
        await using var router = await model.StartAsync("<think>\n40 and 2.\n</think>\n\nIt is 42.");
        var (results, output) = await NpmScript.RunAsync(packages, "thoughts.mjs", ("MESH_URL", router.Address.GetLeftPart(UriPartial.Authority)));
        Assert.True(results.Count == 5, output);
        Assert.All(results.Values, Assert.Null);
    }
}
