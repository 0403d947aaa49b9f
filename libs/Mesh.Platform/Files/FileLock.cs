using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Files;

/// <summary>A lock among processes, which ends with its holder. It also holds among the machines of an SMB share.</summary>
public static partial class FileLock
{
    /// <summary>Linux's operations of <c>flock</c>, and its errors.</summary>
    private const int Shared = 1, Exclusive = 2, NoWait = 4, Unlock = 8, WouldBlock = 11, AccessDenied = 13;

    /// <summary>What Windows, Linux and macOS call a file that another process has. A disk that fails must not look like one.</summary>
    private static readonly int[] Taken = [unchecked((int)0x80070020), WouldBlock, 35];

    /// <returns>The lock, until it is disposed; null: somebody else has it.</returns>
    /// <exception cref="IOException">The file cannot be made.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be written.</exception>
    public static FileStream? TryTake(string path)
    {
        try
        {
            var file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            if (!IsRefused(file.SafeFileHandle, Exclusive))
                return file;
            file.Dispose();
            return null;
        }
        catch (IOException fault) when (Taken.Contains(fault.HResult))
        {
            return null;
        }
    }

    /// <summary>For a lock that another process is waiting to see: each <see cref="IsHeld"/> has it for a moment.</summary>
    /// <inheritdoc cref="TryTake"/>
    public static FileStream? TakeWatched(string path)
    {
        FileStream? held = null;
        SpinWait.SpinUntil(() => (held = TryTake(path)) is not null, TimeSpan.FromMilliseconds(500));
        return held;
    }

    /// <summary>It writes nothing.</summary>
    public static bool IsHeld(string path)
    {
        try
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            return IsRefused(file, Shared);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return fault is IOException && File.Exists(path);
        }
    }

    /// <summary>
    /// Linux's SMB client reports a taken lock as EACCES. .NET ignores that and opens the file, so this asks again.
    /// Other errors mean a file system without locks, which stays usable.
    /// </summary>
    private static bool IsRefused(SafeFileHandle file, int kind)
    {
        if (!OperatingSystem.IsLinux())
            return false;
        // On SMB, the lock that .NET may have got would refuse this one, although the handle is the same.
        _ = Flock(file, Unlock);
        return Flock(file, kind | NoWait) != 0 && Marshal.GetLastPInvokeError() is WouldBlock or AccessDenied;
    }

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Flock(SafeFileHandle file, int operation);
}
