using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Mesh.Testing.Sidecars;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests;

/// <summary>
/// A small model of nearly every architecture in <c>mesh serve</c>, judged by llama-server: two turns, an edit, a growing cache,
/// five requests at once, and a turn after an unload.
/// </summary>
[Trait("Suite", "Full")]
public sealed class EveryArchitectureTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(55);

    /// <summary>llama-server disagrees with itself on these, their context matters too little, or it cannot run them.</summary>
    private static readonly string[] NotJudged = ["cogvlm", "llama4-chunks", "spark2-5", "dream", "llada", "llada-moe", "rnd1"];

    [SkippableFact]
    public async Task Every_architecture_answers_as_llama_server() => Assert.Empty(
        (await VerdictsAsync(type: "")).Where(words => words is not [_, "ok", ..]).Select(words => words[0]).Except(NotJudged));

    /// <summary>Their rounding is greater, so a change early in the text does not stand out from it in every model.</summary>
    [SkippableFact]
    public async Task With_quantized_weights_they_do_so_on_the_meshs_own_kernels()
    {
        OwnKernels.SkipIfMissing();
        TestData.Need("bin/llama-quantize");
        var verdicts = await VerdictsAsync("Q8_0");
        Assert.Empty(verdicts.Where(words => words is not [_, "ok" or "blind", .., "mesh", _]).Select(words => words[0]).Except(NotJudged));
    }

    /// <returns>The words of each model's line. The script also passes where the mesh differs from llama-server but agrees with itself.</returns>
    private async Task<string[][]> VerdictsAsync(string type)
    {
        LlamaServer.SkipIfMissing();
        TestData.Need("bin/test-llama-archs");
        // This skips where numpy is missing.
        TodayModels.Path("qwen3");
        await using var every = new ChildProcess(
            TestData.Tool("every"), [], Checkout.Root,
            [new("MESH", $"dotnet {Path.GetRelativePath(Checkout.Root, MeshTool.Program)}"), new("TYPE", type)], comesBack: false);
        await Eventually.HoldsAsync(() => every.ExitCode is not null, "all architectures are judged", Timeout);

        var table = string.Join('\n', every.Lines);
        output.WriteLine(table);
        Assert.True(every.ExitCode == 0, table);
        var lines = every.Lines.SkipLast(1).Where(line => line is [not ' ', ..]);
        return [.. lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
    }
}
