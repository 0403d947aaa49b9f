using Mesh.Contracts.Experts;
using Mesh.Evaluation.Models;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Eval;

public sealed class LocalModelsTests
{
    [Fact]
    public void Experts_of_another_family_than_the_first_are_left_out_and_named()
    {
        using var folder = new TemporaryFolder();
        var (bytes, other) = (File.ReadAllBytes(Samples.Model("unix")), Path.Combine(folder.Path, "other.gguf"));
        // One ordinary token of the vocabulary, found with the length before it.
        bytes[bytes.AsSpan().IndexOf("\x03\0\0\0\0\0\0\0ing"u8) + sizeof(long)] = (byte)'Q';
        File.WriteAllBytes(other, bytes);
        var said = new List<string>();

        var kept = LocalModels.FirstFamily([Spec(Samples.Model("code")), Spec(other), Spec(Samples.Model("unix"))], said.Add);
        Assert.Equal(["code", "unix"], kept.Select(spec => spec.Id.Value));
        Assert.Contains("Left out: other.", Assert.Single(said));
    }

    private static ExpertSpec Spec(string path) => new() { Id = ExpertId.Parse(Path.GetFileNameWithoutExtension(path)), ModelPath = path };
}
