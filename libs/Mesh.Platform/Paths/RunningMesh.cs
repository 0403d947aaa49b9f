namespace Mesh.Platform.Paths;

/// <summary>Finds the mesh that runs on this machine, for a command that names no data folder.</summary>
public static class RunningMesh
{
    public static bool IsOn(string data) => RouterAddress.Read(data) is { Length: > 0 } && DataLock.IsHeld(data);

    /// <summary>An installed command also finds the mesh of the checkout that it is typed in, and a checkout's command that of an installation.</summary>
    /// <param name="usual">The folder that goes first.</param>
    /// <returns>The data folder; null: no mesh runs on any.</returns>
    public static string? Find(string usual) =>
        Find(usual, Environment.CurrentDirectory, AppContext.BaseDirectory, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));

    /// <inheritdoc cref="Find(string)"/>
    /// <param name="current">Where the command was typed.</param>
    /// <param name="program">The folder of the program.</param>
    public static string? Find(string usual, string current, string program, string home) => IsOn(usual) ? usual
        : new[] { new GivenPath(current, program).Checkout, new GivenPath(current, current).Checkout, home }
            .Where(folder => folder is { Length: > 0 }).Select(folder => Path.Combine(folder!, ".mesh")).FirstOrDefault(IsOn);
}
