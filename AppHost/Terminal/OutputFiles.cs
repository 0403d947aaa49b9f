using System.Text;
using System.Text.RegularExpressions;

namespace AppHost.Terminal;

/// <summary>
/// Reads what processes print from the files in which the orchestrator keeps it. Following them through Aspire makes the orchestrator poll three files of each process
/// five times a second, which takes 1 % of a core. For one thread at a time.
/// </summary>
/// <param name="folder">The orchestrator's session folder.</param>
internal sealed partial class OutputFiles(string folder) : IDisposable
{
    /// <summary>Characters of a line; a longer one is cut into several.</summary>
    private const int LongestLine = 1 << 16;

    private readonly Dictionary<string, Output> _open = [];
    private readonly char[] _buffer = new char[4096];

    /// <summary>Aspire does not publish it. Its version is pinned, and the test of the README's transcript fails if this moves.</summary>
    public static string FolderOf(IServiceProvider services)
    {
        var locations = typeof(DistributedApplication).Assembly.GetType("Aspire.Hosting.Dcp.Locations", throwOnError: true)!;
        return (string)locations.GetProperty("DcpSessionDir")!.GetValue(services.GetService(locations))!;
    }

    /// <summary>Opens the files of processes that have started, and closes those that are deleted and read to their end.</summary>
    /// <param name="isWanted">Gets the id of a resource.</param>
    public void Discover(Func<string, bool> isWanted)
    {
        try
        {
            foreach (var (path, output) in _open.Where(file => file.Value.IsAtEnd && !File.Exists(file.Key)).ToArray())
            {
                output.Reader.Dispose();
                _open.Remove(path);
            }
            foreach (var path in Directory.EnumerateFiles(folder, "*_out").Concat(Directory.EnumerateFiles(folder, "*_err")))
                if (!_open.ContainsKey(path) && ResourceOf(path) is { } resource && isWanted(resource))
                    _open[path] = new(resource, Open(path), path.EndsWith("_err", StringComparison.Ordinal));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The orchestrator has deleted it meanwhile.
        }
    }

    /// <summary>The whole lines that came since the last call, each with the id of its resource and whether it came on standard error.</summary>
    public IEnumerable<(string Resource, string Line, bool IsError)> ReadNew()
    {
        foreach (var output in _open.Values)
            for (int count; (count = output.Reader.Read(_buffer)) > 0;)
                for (var i = 0; i < count; i++)
                {
                    if (_buffer[i] != '\n' && output.Line.Append(_buffer[i]).Length < LongestLine)
                        continue;
                    yield return (output.Resource, Stamp().Replace(output.Line.ToString().TrimEnd('\r'), ""), output.IsError);
                    output.Line.Clear();
                }
    }

    public void Dispose()
    {
        foreach (var output in _open.Values)
            output.Reader.Dispose();
    }

    private static StreamReader Open(string path) => new(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));

    /// <summary>The files of a process have a random name. The orchestrator's own log of it has the same, and names the resource; null until it does.</summary>
    private string? ResourceOf(string output)
    {
        var log = Path.Combine(folder, $"resource-executable-{Path.GetFileName(output)[..^"_out".Length]}.log");
        if (!File.Exists(log))
            return null;
        using var reader = Open(log);
        return Executable().Match(reader.ReadLine() ?? "") is { Success: true } found ? found.Groups[1].Value : null;
    }

    [GeneratedRegex("\"Executable\": ?\"/([^\"]+)\"")]
    private static partial Regex Executable();

    // The number and the time that the orchestrator puts before each line.
    [GeneratedRegex(@"^\d+ \d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d) ")]
    private static partial Regex Stamp();

    private sealed record Output(string Resource, StreamReader Reader, bool IsError)
    {
        public StringBuilder Line { get; } = new();

        public bool IsAtEnd => Reader.BaseStream.Position == Reader.BaseStream.Length;
    }
}
