using System.Text;

namespace Mesh.Hosting.Services;

/// <summary>The output of a supervised service: one file, and the one before it.</summary>
public sealed class ServiceLog(string folder, TimeProvider time, long maxBytes = 10 << 20)
{
    private readonly Lock _gate = new();
    private readonly string _file = FileIn(folder);

    public static string FileIn(string folder) => Path.Combine(folder, "service.log");

    public static IReadOnlyList<string> LastLines(string folder, int count)
    {
        if (!File.Exists(FileIn(folder)))
            return [];
        using var reader = new StreamReader(Open(FileIn(folder), FileMode.Open, FileAccess.Read));
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(count)];
    }

    public void Write(string line)
    {
        lock (_gate)
            try
            {
                if (new FileInfo(_file) is { Exists: true } file && file.Length >= maxBytes)
                    File.Move(_file, _file + ".1", overwrite: true);
                using var stream = Open(_file, FileMode.Append, FileAccess.Write);
                stream.Write(Encoding.UTF8.GetBytes($"{time.GetLocalNow():yyyy-MM-dd HH:mm:ss} {line}\n"));
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                // A full disk must not stop the mesh.
            }
    }

    private static FileStream Open(string file, FileMode mode, FileAccess access) => new(file, mode, access, FileShare.ReadWrite | FileShare.Delete);
}
