using System.Reflection;

namespace Aspire.Hosting.MeshServe;

/// <summary>The program and arguments that run <c>mesh serve</c>.</summary>
internal sealed record MeshCommand(string Program, string[] Arguments)
{
    /// <summary>Of this package. The tool and the image have the same.</summary>
    public static string Version { get; } =
        typeof(MeshCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>The installed command, or else the .NET tool from the package sources of the working folder.</summary>
    /// <param name="path">The variable PATH.</param>
    public static MeshCommand Find(string? path) =>
        (path ?? "").Split(Path.PathSeparator).Select(folder => folder.Trim('"')).Where(Path.IsPathFullyQualified)
            .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? "mesh.exe" : "mesh")).FirstOrDefault(IsProgram) is { } installed
            ? new(installed, ["serve"])
            : new("dotnet", ["tool", "exec", $"Mesh.Tool@{Version}", "--yes", "--", "serve"]);

    /// <summary>An uninstalled mesh may have left its link behind.</summary>
    private static bool IsProgram(string path) => File.Exists(path)
        && (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)) is { Exists: true } file
        && (OperatingSystem.IsWindows() || file.UnixFileMode.HasFlag(UnixFileMode.UserExecute));
}
