using System.CommandLine.Parsing;
using System.ComponentModel;
using System.Diagnostics;

namespace Mesh.Tool.Browser;

/// <summary>Opens an address in the browser that <c>BROWSER</c> names, or else in the desktop's.</summary>
internal static class WebBrowser
{
    /// <summary>A program that still runs after this time is the browser itself.</summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    /// <returns>False: there is none, or it failed.</returns>
    public static async Task<bool> OpenAsync(string url, Terminal terminal, CancellationToken cancellationToken)
    {
        foreach (var words in CommandsFor(url, terminal.Variable))
            try
            {
                // A browser outlives the terminal. The shell finds it, because .NET would look in the working folder first.
                using var process = Process.Start(OperatingSystem.IsWindows()
                    ? new ProcessStartInfo(words[0], words[1..]) { UseShellExecute = true }
                    : new("/bin/sh", ["-c", "exec \"$@\"", "sh", .. words]) { StartDetached = true, InheritedHandles = [] });
                if (process is null)
                    return true;
                await process.WaitForExitAsync(cancellationToken).WaitAsync(ExitTimeout, terminal.Clock, cancellationToken);
                if (process.ExitCode == 0)
                    return true;
            }
            catch (TimeoutException)
            {
                return true;
            }
            catch (Win32Exception)
            {
                // The next one may exist.
            }
        return false;
    }

    /// <summary>By custom, <c>BROWSER</c> is a list like <c>PATH</c>, and <c>%s</c> stands for the address.</summary>
    private static IEnumerable<string[]> CommandsFor(string url, Func<string, string?> variable)
    {
        if (Has("BROWSER"))
            return variable("BROWSER")!.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries).Select(WordsOf);
        if (OperatingSystem.IsLinux())
            return Has("WSL_DISTRO_NAME") ? [["wslview", url], ["xdg-open", url]]
                : Has("DISPLAY") || Has("WAYLAND_DISPLAY") ? [["xdg-open", url]] : [];
        // Over SSH, a browser on the far screen would use up the link.
        return Has("SSH_CONNECTION") ? [] : OperatingSystem.IsWindows() ? [[url]] : [["open", url]];

        bool Has(string name) => !string.IsNullOrWhiteSpace(variable(name));

        string[] WordsOf(string entry) => File.Exists(entry) ? [entry, url]
            : [.. CommandLineParser.SplitCommandLine(entry.Contains("%s") ? entry : $"{entry} %s").Select(word => word.Replace("%s", url))];
    }
}
