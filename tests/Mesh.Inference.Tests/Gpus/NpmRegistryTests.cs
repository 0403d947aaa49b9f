using Mesh.Inference.Gpus;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Gpus;

public sealed class NpmRegistryTests
{
    [Theory]
    [InlineData("fund=false\r\n registry = \"https://mirror.test/npm/\"\r\n", "https://mirror.test/npm/")]
    [InlineData("; registry=https://old.test/\n@other:registry=https://other.test/", null), InlineData("registry=file:///etc", null), InlineData(null, null)]
    public void Without_npm_the_registry_is_that_of_the_npmrc(string? npmrc, string? registry)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, ".npmrc");
        if (npmrc is not null)
            File.WriteAllText(file, npmrc);

        Assert.Equal(registry is null ? null : new Uri(registry), NpmRegistry.In(file));
    }
}
