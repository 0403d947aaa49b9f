using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Files;

/// <summary>What the system knows of a file and .NET does not show. Copying and archiving programs cannot set it.</summary>
/// <param name="Changed">The change time (ctime) in ticks. It moves with every write, and also with a new name, owner or permission.</param>
/// <param name="Inode">Tells apart files that were changed within one step of the system's clock. Only Linux has steps of milliseconds.</param>
public readonly partial record struct FileStatus(long Changed, ulong Inode)
{
    /// <returns>The default if the file is missing, or the system does not tell.</returns>
    internal static FileStatus Of(string path)
    {
        try
        {
            return OperatingSystem.IsLinux() ? OnLinux(path) : OperatingSystem.IsMacOS() ? OnMacOS(path) : OnWindows(path);
        }
        catch (Exception fault) when (fault is EntryPointNotFoundException or DllNotFoundException)
        {
            return default;
        }
    }

    private static FileStatus OnLinux(string path)
    {
        const int WorkingFolder = -100, ChangeTimeAndInode = 0x180;
        return Statx(WorkingFolder, path, 0, ChangeTimeAndInode, out var status) == 0 && (status.Mask & ChangeTimeAndInode) == ChangeTimeAndInode
            ? new(TicksOf(status.Seconds, status.Nanoseconds), status.Inode)
            : default;
    }

    private static FileStatus OnMacOS(string path)
    {
        const int Groups = 5, ChangeTime = 0x800;
        return GetAttrList(path, [Groups, ChangeTime, 0, 0, 0, 0], out var time, (nuint)Marshal.SizeOf<MacTime>(), 0) == 0
            ? new(TicksOf(time.Seconds, time.Nanoseconds), 0)
            : default;
    }

    /// <summary>A handle for attributes alone conflicts with no other program's.</summary>
    private static FileStatus OnWindows(string path)
    {
        const int ReadAttributes = 0x80, ShareAll = 7, OpenExisting = 3, AlsoFolders = 0x02000000, BasicInfo = 0;
        using var file = CreateFileW(path, ReadAttributes, ShareAll, 0, OpenExisting, AlsoFolders, 0);
        return !file.IsInvalid && GetFileInformationByHandleEx(file, BasicInfo, out var info, Marshal.SizeOf<WindowsInfo>()) != 0 && info.Changed > 0
            ? new(DateTime.FromFileTimeUtc(info.Changed).Ticks, 0)
            : default;
    }

    private static long TicksOf(long seconds, long nanoseconds) =>
        DateTime.UnixEpoch.Ticks + seconds * TimeSpan.TicksPerSecond + nanoseconds / TimeSpan.NanosecondsPerTick;

    /// <summary>Unlike that of <c>stat</c>, its result has one layout on all processors.</summary>
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint mask, out LinuxStatus status);

    [LibraryImport("libSystem", EntryPoint = "getattrlist", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetAttrList(string path, ReadOnlySpan<uint> attributes, out MacTime time, nuint size, nuint options);

    [LibraryImport("kernel32", StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFileW(string path, int access, int share, nint security, int creation, int flags, nint template);

    [LibraryImport("kernel32")]
    private static partial int GetFileInformationByHandleEx(SafeFileHandle file, int kind, out WindowsInfo info, int size);

    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct LinuxStatus
    {
        [FieldOffset(0)] public uint Mask;
        [FieldOffset(32)] public ulong Inode;
        [FieldOffset(96)] public long Seconds;
        [FieldOffset(104)] public uint Nanoseconds;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct MacTime(uint Length, long Seconds, long Nanoseconds);

    [StructLayout(LayoutKind.Explicit, Size = 40)]
    private struct WindowsInfo
    {
        [FieldOffset(24)] public long Changed;
    }
}
