using Mesh.Testing.Models;

namespace Mesh.Testing.Servers;

/// <summary>Small models for the real llama-server and Ollama. Each is named after what it does.</summary>
public static class ServerModels
{
    /// <summary>The tiny model writes its call after this tag. Ollama has no bias that could make it write the tag.</summary>
    private const string CallTemplate = """
        {{ range .Tools }}{{ . }}{{ end }}{{ range .Messages }}{{ .Content }}{{ if .ToolCalls }}{{ range .ToolCalls -}}
        {"name": "{{ .Function.Name }}", "arguments": {{ .Function.Arguments }}}{{ end }}{{ end }}{{ end }}<tool_call>
        """;

    public static IReadOnlyList<string> All { get; } = ["chats", "calls", "reasons", "sees", "embeds"];

    public static string FileOf(string model) => model switch
    {
        "chats" => TestData.Need(TestData.SmolLm),
        "embeds" => TestData.Family("bert"),
        "reasons" => TodayModels.Path("qwen35"),
        "sees" => TodayModels.Path("gemma3"),
        _ => TodayModels.Path("qwen3"),
    };

    public static LlamaServer StartLlama(string model, string alias, int context = 1024, params string[] more)
    {
        string[] options = model switch { "sees" => ["--mmproj", TodayModels.Projector("gemma3")], "embeds" => ["--embeddings"], _ => [] };
        return new(FileOf(model), ["--alias", alias, "-c", $"{context}", "-np", "1", .. options, .. more]);
    }

    /// <param name="folder">For a changed copy of the model.</param>
    public static string ModelfileOf(string model, string folder) =>
        $"FROM {(model == "calls" ? WithoutLeadingBreak(FileOf(model), folder) : FileOf(model))}\nPARAMETER num_thread 1\nPARAMETER num_ctx 1024\n" + model switch
        {
            // As the file's own template does, which Ollama replaces. Without it, the processor's rounding decides the first token of an answer.
            "chats" => "SYSTEM You are a helpful AI assistant named SmolLM, trained by Hugging Face",
            "sees" => $"FROM {TodayModels.Projector("gemma3")}",
            "reasons" => "RENDERER qwen3.5\nPARSER qwen3.5",
            "calls" => $"TEMPLATE \"\"\"{CallTemplate}\"\"\"",
            _ => "",
        };

    /// <summary>The model's call is one token that begins with a line break. Ollama loses a call that shares its token with text.</summary>
    private static string WithoutLeadingBreak(string model, string folder)
    {
        var (bytes, path) = (File.ReadAllBytes(model), Path.Combine(folder, "calls.gguf"));
        "{Ċ"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("Ċ{\"name"u8)));
        File.WriteAllBytes(path, bytes);
        return path;
    }
}
