using Mesh.Platform.Catalog;

namespace Mesh.Platform.Paths;

/// <summary>
/// Paths as people type them: a relative one means the folder where the command was typed. The first release took it from the folder of the program's project;
/// what it left there, and there alone, is still found.
/// </summary>
public sealed class GivenPath
{
    private const string Solution = "Mesh.sln";

    /// <summary>Where the first release looked, by the projects that people ran.</summary>
    private static readonly string[] Projects = ["AppHost", "Router.Api"];

    /// <summary>What a folder holds that a mesh has used.</summary>
    private static readonly string[] OfAMesh = [DataLock.FileName, "nodes"];
    private readonly string _current;
    private readonly IReadOnlyList<string> _earlier;

    /// <param name="current">Where the command was typed.</param>
    /// <param name="program">The folder of the program; in a checkout it lies below the solution.</param>
    public GivenPath(string current, string program)
    {
        _current = current;
        var root = new DirectoryInfo(program);
        while (root is not null && !File.Exists(Path.Combine(root.FullName, Solution)))
            root = root.Parent;
        Checkout = root?.FullName;
        _earlier = root is null ? [] : [.. Projects.Select(project => Path.Combine(root.FullName, project))];
    }

    /// <summary>Of this process.</summary>
    public static GivenPath Here { get; } = new(Environment.CurrentDirectory, AppContext.BaseDirectory);

    /// <summary>The folder of the solution; null: the program lies in none.</summary>
    public string? Checkout { get; }

    /// <summary>A file or folder to read, or to make where there is none.</summary>
    /// <returns>The absolute path.</returns>
    public string Resolve(string given)
    {
        var path = Path.GetFullPath(given, _current);
        return Path.Exists(path) ? path : Earlier(given).FirstOrDefault(Path.Exists) ?? path;
    }

    /// <summary>Several, separated by <c>;</c>. Names and addresses of models stay as they are.</summary>
    public string ResolveAll(string given) => string.Join(';', given.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(entry => ModelName.IsOfStore(entry) ? ModelStores.Resolve(entry, Resolve)
                : ServerAddress.Is(entry) ? ResolveServer(entry)
            : ModelName.Is(entry) || ModelName.IsOfWorkers(entry) || IsAddress(entry) ? entry : Resolve(entry)));

    /// <summary>The folder of everything kept. The one that this very setting opened in the first release goes before a newer one: its mesh must not seem lost.</summary>
    /// <returns>The absolute path.</returns>
    public string ResolveData(string given) =>
        Earlier(given).FirstOrDefault(folder => Array.Exists(OfAMesh, name => Path.Exists(Path.Combine(folder, name)))) ?? Path.GetFullPath(given, _current);

    /// <summary>A malformed one stays as it is: the catalogue refuses it with the reason.</summary>
    private string ResolveServer(string entry) => ServerAddress.OrNull(entry)?.From(_current).ToString() ?? entry;

    private bool IsAddress(string entry) => HubAddress.Is(entry, Environment.GetEnvironmentVariable(HubAddress.EndpointVariable)) && !Path.Exists(Resolve(entry));

    private IEnumerable<string> Earlier(string given) => Path.IsPathRooted(given) ? [] : _earlier.Select(folder => Path.GetFullPath(given, folder));
}
