using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AppHost.Restarting;

/// <summary>Waits for a process that is no child of this one. .NET polls for that ten times a second; Linux can tell by itself, see pidfd_open(2).</summary>
internal static partial class ProcessEnd
{
    private const int PidfdOpen = 434, Interrupted = 4;
    private const short Readable = 1;

    /// <exception cref="ArgumentException">It has ended already.</exception>
    public static async Task WaitAsync(int pid, CancellationToken cancellationToken)
    {
        if (OperatingSystem.IsLinux() && (int)syscall(PidfdOpen, pid, 0) is >= 0 and var descriptor)
        {
            await Task.Factory.StartNew(() => Wait(descriptor), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancellationToken);
            return;
        }
        using var process = Process.GetProcessById(pid);
        await process.WaitForExitAsync(cancellationToken);
    }

    private static void Wait(int descriptor)
    {
        using var owner = new SafeFileHandle(descriptor, ownsHandle: true);
        var wanted = new PollDescriptor(descriptor, Readable, 0);
        while (poll(ref wanted, 1, Timeout.Infinite) < 0 && Marshal.GetLastPInvokeError() == Interrupted)
        {
        }
    }

    private readonly record struct PollDescriptor(int Descriptor, short Events, short Happened);

    [LibraryImport("libc")] private static partial nint syscall(nint number, nint pid, nint flags);
    [LibraryImport("libc", SetLastError = true)] private static partial int poll(ref PollDescriptor descriptors, nuint count, int milliseconds);
}
