using Mesh.Hub.Presets;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Tests;

public sealed class PresetExamplesTests
{
    private static readonly IReadOnlyList<string> Qwen = Preset.Find("preset:qwen2.5")!.Models;

    [Fact]
    public void The_specialists_of_qwen_have_examples_also_under_the_names_of_their_files()
    {
        Assert.Equal([null, 16, 16], Counts(Qwen));
        Assert.Equal([null, 16, 16], Counts(Qwen.Select((name, i) => name.Replace(":Q4_K_M", $"/model-{i}.gguf"))));
    }

    [Fact]
    public void Without_the_general_model_they_have_none() => Assert.Equal([null, null], Counts(Qwen.Skip(1)));

    private static int?[] Counts(IEnumerable<string> models) => [.. ModelCatalog.Read(string.Join(';', models), AppContext.BaseDirectory).Select(spec => spec.Examples?.Count)];
}
