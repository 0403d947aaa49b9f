namespace Mesh.Platform.Paths;

/// <summary>The mesh as one package, whose programs, models and components lie in one folder. In a checkout each program has its own.</summary>
public static class Installation
{
    /// <summary>The folder of all programs: that of the .NET tool or of an archive. Null in a checkout, where no program has the components beside it.</summary>
    public static string? Folder { get; } = Directory.Exists(Path.Combine(AppContext.BaseDirectory, "components", "local")) ? AppContext.BaseDirectory : null;

    /// <summary>Whether this is an archive. It has only the <c>mesh</c> command, and its machine may have no .NET.</summary>
    public static bool IsArchive => Folder is not null && !File.Exists(Path.Combine(Folder, "AppHost.dll"));

    /// <summary>The folder of everything kept, unless a setting names one: the user's own, the same wherever a command is typed. Null in a checkout.</summary>
    public static string? Data { get; } = Folder is null ? null : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".mesh");

    /// <summary>The data folder that a host takes unless a setting names one.</summary>
    public static string DataOf(string checkout) => Data ?? Path.Combine(checkout, ".mesh");

    /// <summary>The installation, or else the checkout. Models and components have the same paths in both.</summary>
    public static string Root => Folder ?? GivenPath.Here.Checkout ?? AppContext.BaseDirectory;

    /// <summary>The folder of the models that ship.</summary>
    public static string Models => Path.Combine(Root, "models");
}
