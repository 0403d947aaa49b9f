using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Catalog;

public sealed class ServerAddressTests
{
    [Theory]
    [InlineData("server:localhost:11434", "server:http://localhost:11434", "localhost-11434")]
    [InlineData("Server: http://0.0.0.0:8000/v1/", "server:http://localhost:8000", "localhost-8000")]
    [InlineData("server:http://[::1]:1234", "server:http://[::1]:1234", "1--1234")]
    [InlineData("server:https://gpu.example/llm/v1?key_env=K#acme/Heron:4b", "server:https://gpu.example/llm?key_env=K#acme/Heron:4b", "gpu-example-llm.acme-heron-4b")]
    public void An_address_is_read_as_people_copy_it(string given, string path, string id)
    {
        var spec = Assert.Single(ModelCatalog.ReadAll(GivenPath.Here.ResolveAll(given), Environment.CurrentDirectory).Experts);
        Assert.Equal((path, id), (spec.ModelPath, spec.Id.Value));
        Assert.Empty(ModelCatalog.Roots([spec]));
    }

    [Theory]
    [InlineData("server:"), InlineData("server:11434"), InlineData("server:ftp://host"), InlineData("server:http:/host"), InlineData("server:http://host#")]
    [InlineData("server:http://ada:hunter2@host"), InlineData("server:http://host?key=hunter2"), InlineData("server:http://host?key_env=sk-hunter2")]
    public void A_malformed_address_is_refused_and_not_repeated(string given)
    {
        var resolved = GivenPath.Here.ResolveAll(given);
        Assert.DoesNotContain("hunter2", Assert.Throws<CatalogException>(() => ModelCatalog.ReadAll(resolved, Environment.CurrentDirectory)).Message);
    }

    [Theory, InlineData("replicas"), InlineData("contextLength"), InlineData("keep_alive")]
    public void A_catalogue_cannot_set_what_only_the_server_decides(string field)
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("experts.json", $$"""{"experts": [{"path": "server:http://host", "{{field}}": 32}]}""");
        Assert.Contains("at the server", Assert.Throws<CatalogException>(() => ModelCatalog.ReadAll(file, folder.Path)).Message);
    }

    [Fact]
    public void Long_names_get_ids_that_differ()
    {
        var (server, start) = (ExpertId.Parse(new('s', 56)), new string('m', 100));
        Assert.NotEqual(ServerNames.IdOf(server, $"{start}1"), ServerNames.IdOf(server, $"{start}2"));
    }
}
