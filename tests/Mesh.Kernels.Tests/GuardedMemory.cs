using System.Runtime.InteropServices;

namespace Mesh.Kernels.Tests;

/// <summary>Arrays that end where nothing may be read, as the last tensor of a mapped file does. Elsewhere than on Linux they are plain.</summary>
internal sealed unsafe partial class GuardedMemory : IDisposable
{
    private const int Page = 4096, NoAccess = 0, ReadWrite = 3;

    private readonly List<(nint Start, nint Guard)> _blocks = [];

    public T* Copy<T>(ReadOnlySpan<T> values) where T : unmanaged
    {
        var (bytes, room) = (values.Length * sizeof(T), (values.Length * sizeof(T) / Page + 1) * Page);
        var start = (nint)NativeMemory.AlignedAlloc((nuint)(room + Page), Page);
        _blocks.Add((start, start + room));
        Protect(start + room, NoAccess);
        var copy = (T*)(start + room - bytes);
        values.CopyTo(new(copy, values.Length));
        return copy;
    }

    public void Dispose()
    {
        foreach (var (start, guard) in _blocks)
        {
            Protect(guard, ReadWrite);
            NativeMemory.AlignedFree((void*)start);
        }
    }

    private static void Protect(nint page, int access)
    {
        if (OperatingSystem.IsLinux())
            Assert.Equal(0, mprotect(page, Page, access));
    }

    [LibraryImport("libc")] private static partial int mprotect(nint address, nuint length, int access);
}
