using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Platform.Files;

/// <summary>A small file that is, at every moment and after every crash, the old one or the new one.</summary>
public static partial class DurableFile
{
    private const string Unfinished = ".new";

    /// <summary>Replaces the file; it is on disk when this returns. One writer at a time.</summary>
    /// <exception cref="IOException">It is not known to be on disk; the old one may still be there.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        MakeFolder(folder);
        File.Delete(path + Unfinished);   // of a crash; whose mode it has is not known
        using (var stream = OwnerOnly.CreateFile(path + Unfinished))
        {
            stream.Write(content);
            stream.Flush(flushToDisk: true);
        }
        File.Move(path + Unfinished, path, overwrite: true);
        FlushFolder(folder);
    }

    /// <summary>Removes the file, if there is one. A power cut does not bring it back.</summary>
    public static void Delete(string path)
    {
        if (!File.Exists(path))
            return;
        File.Delete(path);
        FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>Makes the names in a folder durable: a renamed file is there after a power cut only then.</summary>
    /// <exception cref="IOException">It could not be done.</exception>
    public static void FlushFolder(string folder)
    {
        if (OperatingSystem.IsWindows())
            return;   // there renames are journalled, and a folder cannot be flushed
        using var handle = Open(folder, 0);
        if (handle.IsInvalid)
            throw new IOException($"{folder}: cannot be opened ({Marshal.GetLastPInvokeErrorMessage()}).");
        RandomAccess.FlushToDisk(handle);
    }

    /// <summary>A new folder's own name must be on disk too, or its files are lost with it.</summary>
    public static void MakeFolder(string folder)
    {
        if (Directory.Exists(folder) || Path.GetDirectoryName(folder) is not { } parent)
            return;
        MakeFolder(parent);
        Directory.CreateDirectory(folder);
        FlushFolder(parent);
    }

    /// <summary>The framework opens no folders.</summary>
    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle Open(string path, int flags);
}
