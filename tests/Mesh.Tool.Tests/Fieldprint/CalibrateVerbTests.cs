using Mesh.Evaluation.Audits;
using Mesh.Fieldprint.Audits;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Fieldprint;

public sealed class CalibrateVerbTests
{
    [Fact, Trait("Suite", "Full")]
    public async Task Every_pair_of_kernels_is_a_line_and_the_band_is_a_file()
    {
        using var folder = new TemporaryFolder();
        using var tokenizer = ModelTokenizer.Load(Samples.Model("code"));
        var known = KernelNames.WithOwn();
        string[] kernels = [.. new[] { known[0], KernelNames.Find()[^1], known[^1] }.Distinct()];
        var file = Path.Combine(folder.Path, "limits.json");
        var ran = await RunAsync("--models", Samples.Model("code"), "--texts", "1", "--kernels", string.Join(';', kernels), "--out", file);
        Assert.True(ran.Code == 0, ran.Error);
        foreach (var answers in kernels)
            foreach (var audits in kernels)
                Assert.Contains($"| {answers} / {audits} ", ran.Output);
        Assert.Contains("whole prompt", ran.Output);
        Assert.Contains($"{kernels[0]}, 1 of", ran.Error);
        // All that was measured here is honest, and the built-in band holds it.
        Assert.Equal(PrintLimits.Embedded with { MeasuredOn = $"code; {string.Join(", ", kernels)}; texts: 1" }, PrintLimits.Load(file));
    }

    [Theory]
    [InlineData("--texts", "0", "must be 1 to 8"), InlineData("--models", "absent.gguf", "does not exist"), InlineData("--models", "hf:a/b/c.gguf", "mesh models pull")]
    [InlineData("--kernels", "abacus", "This machine supports")]
    public async Task Wrong_arguments_are_refused_before_anything_is_measured(string option, string value, string reason)
    {
        var ran = await RunAsync([.. option == "--models" ? [] : (string[])["--models", Samples.Model("code")], option, value]);
        Assert.Equal((2, ""), (ran.Code, ran.Output));
        Assert.Contains(reason, ran.Error);
    }

    private static Task<Ran> RunAsync(params string[] arguments) => new CommandLine("http://127.0.0.1:1", "").RunAsync(["fieldprint", "calibrate", .. arguments]);
}
