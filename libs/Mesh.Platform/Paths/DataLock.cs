using Mesh.Platform.Files;

namespace Mesh.Platform.Paths;

/// <summary>The file that a running mesh holds open, so that its data folder is its alone.</summary>
public static class DataLock
{
    public const string FileName = "apphost.lock";

    public static string In(string data) => Path.Combine(data, FileName);

    /// <summary>Whether a mesh runs on that folder. It writes nothing.</summary>
    public static bool IsHeld(string data) => FileLock.IsHeld(In(data));
}
