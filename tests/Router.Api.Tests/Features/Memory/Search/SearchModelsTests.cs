using Microsoft.Extensions.DependencyInjection;
using Router.Api.Features.Memory.Search;
using Router.Api.Tests.Features.Audits;

namespace Router.Api.Tests.Features.Memory.Search;

public sealed class SearchModelsTests
{
    [Fact, Trait("Tier", "Full")]
    public async Task Only_a_trusted_machine_reads_questions_for_the_search()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        // By its name it would come first.
        await mesh.JoinAsync("abe", model: "unix");
        var model = Assert.Single(mesh.Services.GetRequiredService<SearchModels>().List());
        Assert.StartsWith("code|", model.Identity);
        var vectors = await model.EmbedAsync(["Who?", "Where?", "Who?"], default);
        Assert.Equal(vectors![0], vectors[2]);
        Assert.NotEqual(vectors[0], vectors[1]);
        Assert.Null(await model.EmbedAsync([string.Join(' ', Enumerable.Range(0, 200))], default));
    }
}
