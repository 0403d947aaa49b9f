using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>Bytes outside the managed heap: large ones come and go without work for the garbage collector.</summary>
internal sealed unsafe class NativeBlock : IDisposable
{
    private readonly MemoryMappedFile? _file;
    private readonly MemoryMappedViewAccessor? _view;

    public NativeBlock(nuint length)
    {
        Address = (byte*)NativeMemory.Alloc(length);
        Length = length;
    }

    private NativeBlock(nuint length, MemoryMappedFile file)
    {
        (Length, _file, _view) = (length, file, file.CreateViewAccessor());
        Address = (byte*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle();
    }

    public byte* Address { get; private set; }

    public nuint Length { get; }

    /// <summary>Bytes that the system can move to disk when memory is short. Their file ends with them, and with the process.</summary>
    /// <exception cref="IOException">The folder has no room.</exception>
    /// <exception cref="UnauthorizedAccessException">The folder is not writable.</exception>
    public static NativeBlock InFile(nuint length, string folder)
    {
        var path = Path.Combine(Directory.CreateDirectory(folder).FullName, $"mesh-{Guid.NewGuid():N}.cache");
        // The room is taken now: a mapped page that finds the disk full ends the process.
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.None,
            Options = FileOptions.DeleteOnClose,
            PreallocationSize = (long)length,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        IDisposable owner = new FileStream(path, options);
        try
        {
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
            var file = MemoryMappedFile.CreateFromFile((FileStream)owner, null, (long)length, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
            owner = file;
            return new(length, file);
        }
        catch
        {
            owner.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        if (_file is null)
            NativeMemory.Free(Address);
        // Closing the view itself would first write all its pages to disk.
        _view?.SafeMemoryMappedViewHandle.Dispose();
        _file?.Dispose();
        Address = null;
    }
}
