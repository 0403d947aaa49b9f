using System.Text.RegularExpressions;

namespace Mesh.Hosting.Processes;

/// <summary>Finds a program on the PATH, in a form that runs without a shell.</summary>
public static partial class InstalledProgram
{
    private const int MaxShimBytes = 64 << 10;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <returns>The program and its first arguments; null if it is not there.</returns>
    /// <exception cref="ToolException">Only a shell could run it.</exception>
    public static string[]? Find(string name, string? path, bool isWindows)
    {
        var file = FileOf(path, isWindows ? [$"{name}.exe", $"{name}.cmd"] : [name]);
        return file is null ? null : file.EndsWith(".cmd", StringComparison.Ordinal) ? BehindShim(file, path) : [file];
    }

    private static string? FileOf(string? path, string[] names) => (path ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .SelectMany(folder => names.Select(name => Path.GetFullPath(Path.Combine(folder.Trim('"'), name)))).FirstOrDefault(CanRun);

    private static bool CanRun(string file)
    {
        try
        {
            return File.Exists(file) && (OperatingSystem.IsWindows() || (File.GetUnixFileMode(file) & Executable) != 0);
        }
        catch (IOException)
        {
            return false; // a link whose target is gone
        }
    }

    /// <summary>npm installs a batch file, and cmd.exe would interpret the quotes, ampersands and percent signs in its arguments.</summary>
    private static string[] BehindShim(string shim, string? path)
    {
        var folder = Path.GetDirectoryName(shim)!;
        var call = Call().Match(new FileInfo(shim).Length <= MaxShimBytes ? File.ReadAllText(shim) : "");
        var target = Path.GetFullPath(Path.Join(folder, call.Groups[1].Value.Replace('\\', '/')));
        return (File.Exists(target) ? Path.GetExtension(target).ToLowerInvariant() : null) switch
        {
            ".exe" => [target],
            ".js" or ".mjs" or ".cjs" or "" => [FileOf($"{folder}{Path.PathSeparator}{path}", ["node.exe"])
                ?? throw new ToolException(ExitCode.Refused, $"{shim} needs Node.js, which is not on the PATH."), target],
            _ => throw new ToolException(ExitCode.Refused,
                $"{shim} is a batch file, which would change the arguments. Install the program with npm, or put its .exe first on the PATH."),
        };
    }

    [GeneratedRegex("\"(?:%dp0%|%~dp0)([^\"]+)\" +%\\*", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Call();
}
