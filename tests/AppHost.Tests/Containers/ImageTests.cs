using System.Reflection.PortableExecutable;

namespace AppHost.Tests.Containers;

[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed class ImageTests(Podman podman)
{
    [SkippableTheory]
    [InlineData("mesh-worker", "Expert.Worker.dll"), InlineData("mesh-router", "Npgsql.dll"), InlineData("mesh-governance", "Mesh.Ledger.dll")]
    public async Task An_image_is_compiled_ahead_of_time(string image, string file)
    {
        Skip.If(Podman.Missing is not null, Podman.Missing);
        var encoded = await podman.RunAsync("podman", "run", "--rm", "--network=none", "--entrypoint=base64", image, $"/app/{file}");
        using var assembly = new PEReader(new MemoryStream(Convert.FromBase64String(encoded)));
        Assert.NotEqual(0, assembly.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
    }
}
