using Mesh.Testing.Models;

namespace Mesh.Templates.Tests;

public sealed class ThoughtMarksTests
{
    [Theory]
    [InlineData("{% for m in messages %}{{ m.content.split('</think>')[-1] }}{% endfor %}", "<think>", "</think>")]
    [InlineData("{% for m in messages %}{{ m.content }}{% endfor %}{{ '[THINK][/THINK]' }}", "[THINK]", "[/THINK]")]
    [InlineData("{% for m in messages %}{{ m.content }}{% endfor %}", null, null)]
    public void They_follow_from_the_template(string source, string? opening, string? closing)
    {
        var marks = ChatTemplate.Parse(source, "", "").Thoughts;
        Assert.Equal((opening, closing), (marks?.Opening, marks?.Closing));
    }

    /// <summary>Of real families; the others have none.</summary>
    [SkippableFact]
    public void Real_templates_have_those_of_their_model()
    {
        string[] thinking =
        [
            "deepseek-r1-distill", "deepseek-v3.1", "gemma4", "glm4.6", "gpt-oss", "granite3.3", "kimi-k2-thinking",
            "lfm2.5", "nemotron-nano2", "qwen3", "qwen3.5", "qwq", "smollm3",
        ];
        var files = SharedTemplates.Files();
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            var name = Path.GetFileNameWithoutExtension(file);
            var expected = !thinking.Contains(name) ? null : name switch { "gemma4" => "<|channel>thought", "gpt-oss" => "<|channel|>analysis<|message|>", _ => "<think>" };
            Assert.True(expected == ChatTemplate.Parse(File.ReadAllText(file), "", "").Thoughts?.Opening, name);
        }
    }
}
