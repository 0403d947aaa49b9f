namespace Mesh.Hosting.Services;

/// <summary>The <c>mesh</c> command that <c>dotnet tool install</c> or an installer made. Its path stays the same after an update; that of the program's files does not.</summary>
public static class ToolCommand
{
    private static readonly string Name = OperatingSystem.IsWindows() ? "mesh.exe" : "mesh";

    /// <param name="folder">That of the program's files.</param>
    /// <returns>Null: the program has no command, as under dnx or as a local tool.</returns>
    public static string? Find(string folder)
    {
        // install.sh puts each version into PREFIX/lib/mesh, and links to the newest.
        if (new DirectoryInfo(folder).Parent is { Name: "mesh", Parent: { Name: "lib", Parent: { } prefix } }
            && new FileInfo(Path.Combine(prefix.FullName, "bin", Name)) is { LinkTarget: not null } link)
            return link.FullName;
        var store = new DirectoryInfo(folder);
        while (store is not null && store.Name != ".store")
            store = store.Parent;
        return Path.Combine(store?.Parent?.FullName ?? folder, Name) is var command && File.Exists(command) ? command : null;
    }
}
