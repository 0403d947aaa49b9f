using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>The release takes rounds. Only today's router, gateway and machine together stream.</summary>
[Trait("Suite", "Full")]
public sealed class SameAnswersTests
{
    private static readonly string Model = Path.Combine(Checkout.Root, "models", "unix.gguf");

    [SkippableFact]
    public async Task Released_and_new_routers_and_machines_write_the_same_seeded_answers()
    {
        await using var computer = await UpgradedComputer.CreateAsync();
        string[] gateway = ["--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={JoinableMesh.TwoPorts()}"];
        await computer.ServeAsync(gateway);
        await using var released = await JoinAsync(computer, "sam", ReleaseBuild.OfFormat20.Tool);
        await using var upgraded = await JoinAsync(computer, "kim", program: null);
        var expected = await AnswersAsync(computer, "sam", released);
        Assert.Equal(expected, await AnswersAsync(computer, "kim", upgraded));

        await computer.UpgradeAsync();
        await computer.ServeAsync(gateway);
        Assert.Equal(expected, await AnswersAsync(computer, "sam", released));
        Assert.Equal(expected, await AnswersAsync(computer, "kim", upgraded));
    }

    private static async Task<JoinedProcess> JoinAsync(UpgradedComputer computer, string name, string? program)
    {
        await Eventually.AnswersAsync(
            async () => (await computer.Home.Http.GetFromJsonAsync<JsonElement>("/governance/machines")).GetProperty("gateways").GetArrayLength() > 0,
            "a gateway has its certificate", MeshRun.Limit);
        var token = Regex.Match(await computer.Home.RunAsync("invite", "--name", name, "--own"), @"mesh-join-\S+").Value;
        // The release has only ggml's kernels, and the mesh's own round differently.
        string[] launcher = ["env", "Mesh__Inference__Kernels=ggml"];
        return new(Path.Combine(computer.Home.Data, name), token, models: Model, program: program, launcher: launcher);
    }

    private static async Task<string[]> AnswersAsync(UpgradedComputer computer, string model, JoinedProcess machine)
    {
        await Eventually.HoldsAsync(
            async () => (await computer.Home.Http.ExpertsAsync()).Any(expert => expert.Id == model && expert.State == "ready"),
            $"'{model}' is ready", MeshRun.Limit, () => machine.Said);
        var answers = new List<string>();
        foreach (var (format, xtc) in new[] { ("text", 0), ("text", 0.5), ("json_object", 0) })
            answers.Add((await computer.PostAsync("/v1/chat/completions", new
            {
                model,
                messages = new[] { new { role = "user", content = "What does ls do?" } },
                seed = 7,
                max_tokens = 120,
                temperature = 1.1,
                top_k = 20,
                top_p = 0.9,
                presence_penalty = 1.5,
                xtc_probability = xtc,
                response_format = new { type = format },
            })).GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString()!);
        return [.. answers];
    }
}
