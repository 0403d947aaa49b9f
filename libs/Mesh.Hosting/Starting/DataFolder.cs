using System.Security.Cryptography;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Starting;

/// <summary>The folder of everything kept is one mesh's alone, as long as its host lives. The lock is the system's: it goes with the process, however that ends.</summary>
public sealed class DataFolder : IDisposable
{
    /// <summary>About what the databases and keys of a first start take.</summary>
    private const int MinFreeBytes = 4 << 20;

    /// <summary>EWOULDBLOCK of Linux and of macOS, and Windows' sharing and lock violations.</summary>
    private static readonly int[] Locked = [11, 35, unchecked((int)0x80070020), unchecked((int)0x80070021)];

    private readonly FileStream _lock;

    private DataFolder(string path, FileStream held) => (Path, _lock) = (path, held);

    public string Path { get; }

    /// <exception cref="StartException">Another mesh uses it, or what is left of one that was killed.</exception>
    public static DataFolder Hold(string path)
    {
        var held = Open(path);
        try
        {
            CheckSpace(path);
            return ProcessTags.ProcessesOf(path) is not { Count: > 0 } orphans ? new(path, held) : throw new StartException(
                $"The data folder '{path}' is still used by processes of a mesh whose host was killed: {string.Join(", ", orphans)}. "
                + "End them, or choose another folder with Mesh__Data.");
        }
        catch (StartException)
        {
            held.Dispose();
            throw;
        }
    }

    private static FileStream Open(string path)
    {
        try
        {
            // Not a folder that others share, such as /tmp: the mesh's own, or a new one.
            if (!Directory.Exists(path) || File.Exists(DataLock.In(path)))
                OwnerOnly.MakeFolder(path);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, fault);
        }
        try
        {
            return new(DataLock.In(path), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException fault) when (Locked.Contains(fault.HResult))
        {
            throw new StartException($"The data folder '{path}' is used by another mesh. Stop that one, or choose another folder with Mesh__Data.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, fault);
        }
    }

    /// <summary>Otherwise each process would find out for itself, and be restarted again and again.</summary>
    private static void CheckSpace(string path)
    {
        try
        {
            using var probe = new FileStream(System.IO.Path.Combine(path, "space-check"), FileMode.Create, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
            // Random, since a file system may compress.
            probe.Write(RandomNumberGenerator.GetBytes(MinFreeBytes));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, fault);
        }
    }

    private static StartException Unusable(string path, Exception fault) =>
        new($"The data folder '{path}' cannot be used: {fault.Message.TrimEnd('.')}. Mend that, or choose another folder with Mesh__Data.");

    public void Dispose()
    {
        RouterAddress.Forget(Path);
        _lock.Dispose();
    }
}
