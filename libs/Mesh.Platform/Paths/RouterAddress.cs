using Mesh.Platform.Files;

namespace Mesh.Platform.Paths;

/// <summary>Where the router of a data folder's mesh listens, for the command line on this machine. Kept while that mesh runs.</summary>
public static class RouterAddress
{
    public static void Write(string data, string address) => File.WriteAllText(FileOf(data), address);

    /// <summary>Null: no mesh runs on that folder.</summary>
    public static string? Read(string data) => File.Exists(FileOf(data)) ? TextFile.Read(FileOf(data)).Trim() : null;

    public static void Forget(string data) => File.Delete(FileOf(data));

    private static string FileOf(string data) => Path.Combine(data, "router-address");
}
