using Mesh.Hosting.Processes;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Services;

/// <summary>Linux: a user who can replace what root's service runs would become root.</summary>
public static class RootPrograms
{
    /// <summary>For find, because .NET does not tell a file's owner. In a sticky folder, such as /tmp, nobody can replace the files of others.</summary>
    private static readonly string[] Replaceable = "-maxdepth 0 ( ! -user 0 -o ! -perm -1000 ( -perm -002 -o -perm -020 ! -group 0 ) )".Split(' ');

    private static string ForRoot => Installation.IsArchive
        ? "the mesh as root (install.sh with --prefix /usr/local)"
        : ".NET and the tool as root (`dotnet tool install` with --tool-path /usr/local/bin)";

    /// <param name="paths">Full paths of files or folders.</param>
    /// <exception cref="ToolException">Another user can change one of them, or a folder above it.</exception>
    public static async Task EnsureProtectedAsync(string[] paths, TimeProvider time, CancellationToken cancellationToken)
    {
        var found = await SystemCommand.RunAsync(["find", "-L", .. paths.SelectMany(FromTop).Distinct(), .. Replaceable], time, cancellationToken);
        if (found.Checked().Output.Split('\n')[0] is { Length: > 0 } open)
            throw new ToolException(ExitCode.Refused, $"The service would run as root, but another user can change its programs in '{open}'. "
                + $"Run this command without sudo, or install {ForRoot}.");
    }

    private static IEnumerable<string> FromTop(string path) => Path.GetDirectoryName(path) is { } above ? FromTop(above).Append(path) : [path];
}
