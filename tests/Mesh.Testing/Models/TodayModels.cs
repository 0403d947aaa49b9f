using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;

namespace Mesh.Testing.Models;

/// <summary>Tiny models of today's architectures, made by tests/tools. Tests are skipped where their templates or numpy are absent.</summary>
public static class TodayModels
{
    public static readonly string[] Families = ["qwen3", "qwen35", "gemma4", "gpt-oss", "gemma3", "glm-4.7-flash", "lfm2", "qwen35moe", "nemotron_h", "granitehybrid"];

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private static readonly ConcurrentDictionary<(string, int), Lazy<(string Path, string? Missing)>> Made = [];
    private static readonly Lazy<string> Files = new(CreateFolder);

    /// <summary>The file FAMILY.gguf, made once for each process. Do not change it.</summary>
    /// <param name="family">One of <see cref="Families"/>, gemma4-sampling, phi3, qwen3vl, or a real shape without weights: gemma4-12b, gemma4-31b, qwen35-9b.</param>
    public static string Path(string family, int seed = 1)
    {
        var (path, missing) = Made.GetOrAdd((family, seed), _ => new(() => Make(family, seed))).Value;
        Skip.If(missing is not null, missing);
        return path;
    }

    /// <param name="family">gemma3, gemma4, qwen35 or qwen3vl.</param>
    public static string Projector(string family) => Path($"{family}-projector");

    /// <param name="name">One of those in the script variant.</param>
    public static string Variant(string name) => Path($"{name}-variant");

    /// <summary>A model with a draft head that is often right. Gemma's lies beside it.</summary>
    /// <param name="family">qwen35, qwen35moe, glm-4.7-flash or gemma4.</param>
    public static string WithHead(string family, int seed = 1) => Path($"{family}-head", seed);

    private static (string Path, string? Missing) Make(string family, int seed)
    {
        // A model must not find a projector or a head beside it unless its test wants that.
        var folder = family.EndsWith("-projector", StringComparison.Ordinal) ? $"projectors-{seed}"
            : family.EndsWith("-head", StringComparison.Ordinal) ? $"heads-{seed}" : $"{seed}";
        var path = System.IO.Path.Combine(Directory.CreateDirectory(System.IO.Path.Combine(Files.Value, folder)).FullName, $"{family}.gguf");
        string[] command = family switch
        {
            "gemma4-projector" => [TestData.Tool("projector"), "gemma4v", "64", path],
            "qwen35-projector" or "qwen3vl-projector" => [TestData.Tool("projector"), "qwen3vl", "64", path],
            "qwen3vl" => [TestData.Tool(family), path],
            _ when family.Split("-variant") is [var name, ""] => [TestData.Tool("variant"), name, path],
            _ when family.Split("-head") is [var name, ""] => [TestData.Tool("draft-head"), Path(name, seed), path],
            _ => [TestData.Tool("tiny"), family, path, $"{seed}"],
        };
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardError = true })!;
        if (!process.WaitForExit(Timeout))
        {
            process.Kill();
            throw new TimeoutException($"The model {family} was not made within {Timeout.TotalMinutes} minutes.");
        }
        if (File.Exists($"{path}.head"))
            File.Move($"{path}.head", System.IO.Path.Combine(Files.Value, folder, $"mtp-{family}.gguf"));
        var errors = process.StandardError.ReadToEnd();
        return (path, process.ExitCode == 0 ? null
            : errors.Contains("No module named 'numpy'") ? "Debian's python3-numpy is not installed."
            : TestData.Names.Where(errors.Contains).Select(TestData.Missing).FirstOrDefault(reason => reason is not null)
                ?? throw new InvalidOperationException(errors));
    }

    private static string CreateFolder()
    {
        var folder = Directory.CreateTempSubdirectory("mesh-today-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        return folder.FullName;
    }
}
