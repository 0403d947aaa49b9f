using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Router.Api.Tests.Protocols.Reading.Images;

namespace Router.Api.Tests.Clients;

/// <summary>Clients from npm, unchanged, with a model that sees.</summary>
[Trait("Suite", "Full")]
public sealed class ImageClientTests(SeeingModel model) : IClassFixture<SeeingModel>
{
    [SkippableFact]
    public async Task The_clients_of_OpenAI_Anthropic_and_Ollama_send_images()
    {
        var (packages, missing) = await NpmScript.FindPackagesAsync();
        Skip.If(packages is null, missing);
        await using var files = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None"]).Build();
        files.MapGet("/{seed}", (int seed) => Results.Bytes(TestImages.Noise(4, seed)));
        await files.StartAsync();
        await using var router = await model.StartAsync($"--Mesh:Router:ImageHosts:0={new Uri(files.Urls.First()).Authority}");
        var (results, output) = await NpmScript.RunAsync(
            packages, "images.mjs", ("MESH_URL", router.Address.GetLeftPart(UriPartial.Authority)), ("IMAGES_URL", files.Urls.First()));
        Assert.True(results.Count == 9 && results.Values.All(error => error is null), output);
    }
}
