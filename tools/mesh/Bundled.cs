using System.CommandLine;
using Mesh.Platform.Paths;

namespace Mesh.Tool;

/// <summary>The files that commands read by default. They have the same relative paths in a checkout and in the installed package.</summary>
internal static class Bundled
{
    private const string ModelsFolder = "models";

    public static string Models => Find(ModelsFolder);

    /// <summary>The gate of <see cref="Models"/>; it may not exist.</summary>
    public static string Gate => Path.Combine(Models, "gate.json");

    public static string Texts => Find(Path.Combine(ModelsFolder, "eval"));

    public static string Questions => Find(Path.Combine("bench", "answers", "kept-back.jsonl"));

    public static string AnswerTable => Find(Path.Combine("bench", "learning", "table.json"));

    public static Option<string> ModelsOption() => new("--models") { Description = "GGUF files, folders or catalogues, separated by ';'.", DefaultValueFactory = _ => Models };

    public static Option<string> TableOption() => new("--table") { Description = "Output of `mesh learn table`.", DefaultValueFactory = _ => AnswerTable };

    public static Option<string> CacheOption(string of) =>
        new("--cache") { Description = $"{of} cache folder; empty: none.", DefaultValueFactory = _ => Path.Combine(".mesh", "eval") };

    /// <summary>Where a trained gate goes without <c>--out</c>. It never replaces the bundled gate, also not that of another checkout or archive.</summary>
    public static string GateToWrite =>
        Directory.Exists(ModelsFolder) && !File.Exists(Path.Combine(ModelsFolder, "smollm2", "experts.json")) ? Gate : Path.Combine(".mesh", "gate.json");

    /// <summary>The working folder comes first.</summary>
    private static string Find(string path) => Path.Exists(path) ? path : Path.GetFullPath(Path.Combine(Installation.Models, "..", path));
}
