using System.Diagnostics;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Startup;

/// <summary>The program as a user starts it.</summary>
public sealed class VerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Help_names_the_verbs_and_their_options()
    {
        Assert.Contains("eval", (await RunAsync("--help")).Output);
        Assert.Contains("--segment", (await RunAsync("eval", "--help")).Output);
        Assert.Contains("--epochs", (await RunAsync("train", "gate", "--help")).Output);
        Assert.Contains("Example:\n  mesh propose ensemble --k 3", (await RunAsync("propose", "ensemble", "--help")).Output);
        var (code, output, error) = await RunAsync("status", "--url", "http://127.0.0.1:1");
        Assert.Equal((3, ""), (code, output));
        Assert.Contains("MESH_URL", error);
    }

    [Fact]
    public async Task Wrong_arguments_are_refused_before_anything_is_read()
    {
        Assert.Equal(2, (await RunAsync("eval", "--window", "3")).Code);
        Assert.Equal(2, (await RunAsync("eval", "--part", "none")).Code);
        var (code, output, error) = await RunAsync("eval", "--texts", Path.Combine(_folder.Path, "absent"), "--models", Samples.Model("code"));
        Assert.Equal((1, ""), (code, output));
        Assert.Contains("does not exist", error);
    }

    [Fact]
    public async Task A_null_in_a_gate_file_is_named_in_one_line()
    {
        var gate = _folder.Write(new string('g', 200) + ".json", """{"version": 1, "weights": null}""");
        var (code, _, error) = await RunAsync("eval", "--gate", gate);
        Assert.Equal((1, $"'{gate}' is not a valid gate file: 'weights' is null; it must have a value."), (code, error.TrimEnd()));
    }

    [Fact]
    public void The_files_that_commands_read_by_default_exist() =>
        Assert.All([Bundled.Models, Bundled.Gate, Bundled.Texts, Bundled.Questions, Bundled.AnswerTable], path => Assert.True(Path.Exists(path), path));

    [Fact, Trait("Suite", "Full")]
    public async Task Eval_finds_the_bundled_models_texts_and_gate_from_any_folder()
    {
        var (code, output, error) = await RunAsync("eval", "--limit", "1", "--samples", "10");
        Assert.True(code == 0, error);
        foreach (var row in new[] { "arithmetic", "code", "lexicon", "scripture", "unix", "generalist", "learned prior and evidence" })
            Assert.Contains($"| {row}", output);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_models_folder_in_the_working_folder_comes_before_the_bundled_one()
    {
        File.Copy(Samples.Model("code"), Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Path, "models")).FullName, "mine.gguf"));
        var (code, output, error) = await RunAsync("eval", "--limit", "1", "--samples", "10");
        Assert.True(code == 0, error);
        Assert.Contains("| mine", output);
        Assert.DoesNotContain("generalist", output);
        Assert.DoesNotContain("learned", output);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_gate_is_trained_written_and_measured()
    {
        var models = $"{Samples.Model("arithmetic")};{Samples.Model("scripture")}";
        string[] corpus = ["--models", models, "--limit", "3", "--cache", Path.Combine(_folder.Path, "cache")];
        var gate = Path.Combine(_folder.Path, ".mesh", "gate.json");
        var trained = await RunAsync(["train", "gate", "--epochs", "1", "--force", .. corpus]);
        Assert.True(trained.Code == 0, trained.Error);
        Assert.Contains("Written:", trained.Output);
        Assert.True(File.Exists(gate), trained.Output);
        var measured = await RunAsync(["eval", "--gate", gate, "--samples", "100", "--k", "1", .. corpus]);
        Assert.True(measured.Code == 0, measured.Error);
        foreach (var row in new[] { "arithmetic", "scripture", "uniform mix", "evidence", "learned prior and evidence, best 1", "learned / evidence" })
            Assert.Contains($"| {row}", measured.Output);
        Assert.Contains("switching", measured.Output);
        Assert.Contains("scoring", trained.Error);
        // What an expert has read is kept: only the gate is missing to make the same table.
        Assert.Contains("trained for another tokenizer", (await RunAsync(["eval", "--gate", Foreign(gate), .. corpus])).Error);
    }

    [Theory, Trait("Suite", "Full"), InlineData(true), InlineData(false)]
    public async Task A_trained_gate_goes_into_a_folder_of_ones_own_models_but_never_replaces_the_bundled_gate(bool isBundled)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, "models", "smollm2")).FullName;
        if (isBundled)
            File.Copy(Path.Combine(Samples.Root, "models", "smollm2", "experts.json"), Path.Combine(folder, "experts.json"));
        var gate = _folder.Write(Path.Combine("models", "gate.json"), "before");
        var trained = await RunAsync("train", "gate", "--epochs", "1", "--force", "--limit", "3", "--texts", Path.Combine(Samples.Root, "models", "eval"),
            "--models", $"{Samples.Model("arithmetic")};{Samples.Model("scripture")}");
        Assert.True(trained.Code == 0, trained.Error);
        Assert.Equal((isBundled, isBundled), (await File.ReadAllTextAsync(gate) == "before", File.Exists(Path.Combine(_folder.Path, ".mesh", "gate.json"))));
    }

    private string Foreign(string gate) => _folder.Write("foreign.json", File.ReadAllText(gate).Replace("\"tokenizer\": \"", "\"tokenizer\": \"0"));

    private async Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        using var process = Process.Start(new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "mesh.dll"), .. arguments])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        try
        {
            await process.WaitForExitAsync(deadline.Token);
            return (process.ExitCode, await output, await error);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    public void Dispose() => _folder.Dispose();
}
