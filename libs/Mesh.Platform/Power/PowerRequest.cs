using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Power;

/// <summary>Asks the system not to sleep when nobody types. The screen may still go dark, and closing the lid still works.</summary>
internal static partial class PowerRequest
{
    private const string Reason = "The mesh is working";
    private const int SimpleString = 1, SystemRequired = 1;

    /// <returns>The request, which ends when it is disposed or this process dies. Null if the system takes none.</returns>
    public static IDisposable? TryMake() =>
        OperatingSystem.IsWindows() ? OfWindows()
        : OperatingSystem.IsMacOS() ? OfProgram("/usr/bin/caffeinate", "-i")
        : OfLinux(Directory.Exists("/run/systemd/seats"), OfProgram);

    /// <summary>GNOME's timer ignores logind's lock. Each program runs by itself, because GNOME's fails outside a session.</summary>
    internal static IDisposable? OfLinux(bool hasLogind, Func<string, string[], IDisposable?> start)
    {
        var logind = hasLogind ? start("systemd-inhibit", ["--what=idle", "--who=mesh", $"--why={Reason}"]) : null;
        var gnome = start("gnome-session-inhibit", ["--inhibit", "suspend", "--app-id", "mesh", "--reason", Reason]);
        return logind is null || gnome is null ? logind ?? gnome : new Both(logind, gnome);
    }

    /// <summary>The program holds the request while <c>cat</c> runs, and that ends when its input is closed.</summary>
    internal static IDisposable? OfProgram(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, [.. arguments, "cat"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
            return process?.StandardInput.BaseStream;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static unsafe SafeFileHandle? OfWindows()
    {
        fixed (char* text = Reason)
        {
            var request = PowerCreateRequest(new() { Flags = SimpleString, Text = (nint)text });
            if (!request.IsInvalid && PowerSetRequest(request, SystemRequired) != 0)
                return request;
            request.Dispose();
            return null;
        }
    }

    [LibraryImport("kernel32")]
    private static partial SafeFileHandle PowerCreateRequest(in ReasonContext context);

    [LibraryImport("kernel32")]
    private static partial int PowerSetRequest(SafeFileHandle request, int type);

    private sealed class Both(IDisposable first, IDisposable second) : IDisposable
    {
        public void Dispose()
        {
            first.Dispose();
            second.Dispose();
        }
    }

    /// <summary>REASON_CONTEXT, version 0.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct ReasonContext
    {
        [FieldOffset(4)]
        public int Flags;

        [FieldOffset(8)]
        public nint Text;
    }
}
