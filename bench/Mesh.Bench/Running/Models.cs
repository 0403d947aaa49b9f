namespace Mesh.Bench.Running;

/// <summary>Where models and texts are.</summary>
internal static class Models
{
    public const string Variable = "MESH_BENCH_MODEL";

    public static string Root { get; } = FindRoot();

    /// <summary>The folder of the bundled models.</summary>
    public static string Bundled => Path.Combine(Root, "models");

    public static string Arithmetic => Path.Combine(Bundled, "arithmetic.gguf");

    /// <summary>A LoRA adapter of preset:smollm2.</summary>
    public static string Adapter(string name) => Path.Combine(Bundled, "smollm2", $"{name}.gguf");

    /// <summary>The program of the command line, in the configuration of this one.</summary>
    /// <exception cref="BenchException">It is not built.</exception>
    public static string Tool => new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)) is var own
        && Path.Combine(Root, "tools", "mesh", "bin", own.Parent!.Name, own.Name, "mesh.dll") is var tool && File.Exists(tool)
            ? tool
            : throw new BenchException($"This benchmark needs the mesh command. Run: dotnet build -c {own.Parent!.Name} tools/mesh");

    /// <summary>Other people's files, which tests/fetch gets.</summary>
    public static string Fetched => Path.Combine(Root, "artifacts", "test-data");

    /// <summary>The model that the user named, else the SmolLM2-135M of tests/fetch.</summary>
    /// <exception cref="BenchException">There is neither.</exception>
    public static string Larger => FindLarger() ?? throw new BenchException(
        $"This benchmark needs a model. Set {Variable} to a GGUF file; 'mesh models pull preset:smollm2' downloads one and prints its path.");

    /// <summary>A bundled model, and <see cref="Larger"/> if there is one.</summary>
    public static string[] Both => FindLarger() is { } larger ? [Arithmetic, larger] : [Arithmetic];

    private static string? FindLarger() =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } named ? Arguments.File(named)
        : Path.Combine(Fetched, "models", "smollm2-135m-instruct.Q4_1.gguf") is var fetched && File.Exists(fetched) ? fetched
        : null;

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Mesh.sln")))
            folder = folder.Parent;
        return folder?.FullName ?? throw new BenchException("Cannot find Mesh.sln in any folder above the program.");
    }
}
