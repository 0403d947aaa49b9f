using System.Text.Json;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>A real instruct model as two experts of one catalogue, beside a model of another family and a file that is none.</summary>
public sealed class SmolMesh() : MeshFixture("--Mesh:Sidecar=embedded", $"--Mesh:Models={Catalogue.Value}", "--Mesh:Ensemble:K=2")
{
    private static readonly string Model = TestData.PathOf(TestData.SmolLm);

    public static readonly Lazy<string> Catalogue = new(() =>
    {
        var folder = Directory.CreateTempSubdirectory("mesh-catalogue-").FullName;
        File.WriteAllText(Path.Combine(folder, "broken.gguf"), "this is no model");
        var path = Path.Combine(folder, "catalogue.json");
        File.WriteAllText(path, JsonSerializer.Serialize(new
        {
            experts = new object[]
            {
                new { name = "smol-1", path = Model, threads = 1, contextLength = 1024 },
                new { name = "smol-2", path = Model, threads = 1, contextLength = 1024 },
                new { name = "arithmetic", path = Path.Combine(Checkout.Root, "models", "arithmetic.gguf") },
                new { name = "broken", path = Path.Combine(folder, "broken.gguf") },
            },
        }));
        return path;
    });

    public override string? Missing => TestData.Missing(TestData.SmolLm);

    protected override int ReadyExperts => 2;

    protected override int RefusedExperts => 1;
}

[Trait("Suite", "Full")]
public sealed class OtherModelsTests(SmolMesh mesh) : IClassFixture<SmolMesh>
{
    [SkippableFact]
    public async Task Two_experts_of_one_model_answer_together()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        // With the system text that its own template writes where there is none, this model answers in French, here as in llama-server.
        Assert.Contains("Paris", await mesh.Router.AskAsync("What is the capital of France?", system: "You are a helpful assistant."));
    }

    [SkippableFact]
    public async Task Another_family_is_loaded_when_it_is_asked_for_and_a_broken_file_is_refused_with_the_reason()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await Eventually.AnswersAsync(
            async () => (await mesh.Router.ExpertsAsync()).Select(e => e.State).SequenceEqual(["ready", "ready", "unloaded", "refused"]),
            "all headers are read", TimeSpan.FromMinutes(1));

        Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?", model: "arithmetic"));
        Assert.Contains("GGUF", (await mesh.Router.ExpertsAsync()).Single(e => e.Id == "broken").Reason);
    }

    [SkippableFact]
    public async Task A_model_that_is_added_completed_replaced_by_another_family_and_removed_needs_no_restart()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var (catalogue, whole) = (SmolMesh.Catalogue.Value, await File.ReadAllBytesAsync(Path.Combine(Checkout.Root, "models", "arithmetic.gguf")));
        var (before, file) = (await File.ReadAllTextAsync(catalogue), Path.Combine(Path.GetDirectoryName(catalogue)!, "today.gguf"));
        await File.WriteAllBytesAsync(file, whole[..(whole.Length / 2)]);
        await File.WriteAllTextAsync(catalogue, before.Replace("}]", """},{"path":"today.gguf"}]""", StringComparison.Ordinal));
        await IsAsync("refused");
        Assert.Contains("cut short", (await mesh.Router.ExpertsAsync()).Single(e => e.Id == "today").Reason);

        await File.WriteAllBytesAsync(file, whole);
        await IsAsync("unloaded");
        Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?", model: "today"));

        File.Copy(TestData.Need(TestData.SmolLm), file + ".part");
        File.Move(file + ".part", file, overwrite: true);
        Assert.Contains("Paris", await mesh.Router.AskAsync("What is the capital of France?", model: "today", system: "You are a helpful assistant."));

        await File.WriteAllTextAsync(catalogue, before);
        await IsAsync(null);

        Task IsAsync(string? state) =>
            Eventually.AnswersAsync(async () => (await mesh.Router.ExpertsAsync()).Where(e => e.Id == "today").Select(e => e.State).FirstOrDefault() == state, $"it is {state}");
    }
}
