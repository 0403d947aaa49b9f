using Mesh.Hub.Presets;
using Mesh.Hub.Progress;

namespace Mesh.Hub.Tests;

public sealed class ProgressLinesTests
{
    private const long Total = 1_117_320_736;

    [Fact]
    public void A_terminal_has_one_line_that_is_written_anew()
    {
        var written = Write(isTerminal: true);
        Assert.StartsWith("\rtiny.gguf 0 % of 1.1 GB", written);
        Assert.Single(written.Split('\n')[..^1]);
        Assert.Contains("\rtiny.gguf 100 % of 1.1 GB", written);
        Assert.All(written.Split('\r', StringSplitOptions.RemoveEmptyEntries), line => Assert.True(line.TrimEnd('\n').Length <= 79));
    }

    [Fact]
    public void A_file_has_a_line_for_each_tenth()
    {
        var lines = Write(isTerminal: false).Split(Environment.NewLine);
        Assert.Equal(12, lines.Length);
        Assert.Equal("tiny.gguf 100 % of 1.1 GB", lines[10]);
    }

    [Fact]
    public void A_long_pause_is_explained()
    {
        var writer = new StringWriter();
        var lines = new ProgressLines(writer, isTerminal: false, TimeProvider.System);
        lines.Report(new("tiny.gguf", 0, 0) { Pause = TimeSpan.FromSeconds(1) });
        lines.Report(new("tiny.gguf", 0, 0) { Pause = TimeSpan.FromSeconds(90) });
        Assert.Equal("The download failed. Retrying in 90 s." + Environment.NewLine, writer.ToString());
    }

    [Fact]
    public void Presets_name_models_and_say_what_they_cost()
    {
        Assert.All(Preset.All, p => Assert.Equal(p.Models, Preset.ModelsOf($"preset:{p.Name}").Select(m => m.ToString())));
        Assert.Contains("Apache-2.0", Preset.Find("preset:Qwen2.5")!.ToString());
        Assert.Contains("preset:qwen2.5", Assert.Throws<HubException>(() => Preset.ModelsOf("preset:none")).Message);
    }

    private static string Write(bool isTerminal)
    {
        var writer = new StringWriter();
        var lines = new ProgressLines(writer, isTerminal, new Microsoft.Extensions.Time.Testing.FakeTimeProvider());
        for (var percent = 0; percent <= 100; percent++)
            lines.Report(new("folder/tiny.gguf", Total * percent / 100, Total));
        lines.End();
        return writer.ToString();
    }
}
