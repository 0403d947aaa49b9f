using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Mesh.Tool.Background;

/// <summary>Starts a child that outlives this command and its terminal. Whoever reads this command's output must not have to wait for that child.</summary>
internal static partial class Detachment
{
    private const int InheritFlag = 1, GetDescriptorFlags = 1;

    /// <summary>Input, output and error, as <c>GetStdHandle</c> numbers them.</summary>
    private static readonly int[] StandardHandles = [-10, -11, -12];

    /// <summary>The child's standard streams are new pipes. On Windows it gets a hidden console of its own, so no Ctrl+C and no closed window reaches it.</summary>
    public static Process Start(ProcessStartInfo start)
    {
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true, true);
        var inherited = OperatingSystem.IsWindows() ? StandardHandles : InheritedDescriptors();
        Array.ForEach(inherited, which => SetInherited(which, false));
        try
        {
            return Process.Start(start)!;
        }
        finally
        {
            // The tool of `mesh launch` needs them.
            Array.ForEach(inherited, which => SetInherited(which, true));
        }
    }

    /// <summary>In the child: it leaves the terminal's session and process group.</summary>
    public static void LeaveTerminal()
    {
        if (!OperatingSystem.IsWindows())
            _ = SetSessionId();
    }

    /// <summary>A shell may have passed more than the three standard ones, as with <c>3&gt;&amp;1</c>.</summary>
    private static int[] InheritedDescriptors() =>
    [
        .. Directory.GetFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd")
            .Select(entry => int.TryParse(Path.GetFileName(entry), out var descriptor) ? descriptor : 0)
            .Where(descriptor => descriptor > 2 && FileControl(descriptor, GetDescriptorFlags) == 0),
    ];

    private static void SetInherited(int which, bool isInherited)
    {
        // FIONCLEX and FIOCLEX, because they have no argument: fcntl's variadic one cannot be passed on Apple Silicon.
        var (keep, close) = OperatingSystem.IsLinux() ? (0x5450u, 0x5451u) : (0x20006602u, 0x20006601u);
        _ = OperatingSystem.IsWindows() ? SetHandleInformation(GetStdHandle(which), InheritFlag, isInherited ? InheritFlag : 0)
            : Control(which, isInherited ? keep : close);
    }

    [LibraryImport("libc", EntryPoint = "fcntl")] private static partial int FileControl(int descriptor, int command);
    [LibraryImport("libc", EntryPoint = "setsid")] private static partial int SetSessionId();
    [LibraryImport("libc", EntryPoint = "ioctl")] private static partial int Control(int descriptor, nuint request);
    [LibraryImport("kernel32")] private static partial nint GetStdHandle(int which);
    [LibraryImport("kernel32")] private static partial int SetHandleInformation(nint handle, int mask, int flags);
}
