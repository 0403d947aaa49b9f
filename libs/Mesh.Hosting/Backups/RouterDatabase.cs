namespace Mesh.Hosting.Backups;

/// <summary>How the router's database is copied into a new SQLite file. AppHost loads this library, so it cannot reference the store.</summary>
/// <param name="File">In the data folder.</param>
/// <param name="CopyFile">Gets the path of the file, and that of the copy.</param>
/// <param name="CopyServer">Gets the connection string, and the path of the copy.</param>
public sealed record RouterDatabase(string File, Action<string, string> CopyFile, Action<string, string> CopyServer);
