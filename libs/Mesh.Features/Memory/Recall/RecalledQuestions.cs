using System.Text;
using Mesh.Contracts.Labels;
using Mesh.Platform.Files;
using Mesh.Store;

namespace Mesh.Features.Memory.Recall;

/// <summary>
/// The newest questions that got memories, and whether untrusted machines may read those. An answer can repeat a memory after a restart
/// and after its deletion, so they are in <c>nodes/recalled.txt</c> (format 46): each line is a hash of owner and question, and <c>+</c> for
/// "may read" or <c>-</c>. With a shared database the file is only read. Not safe for concurrent use.
/// </summary>
public sealed partial class RecalledQuestions
{
    public const int MaxQuestions = 8192;

    private readonly BoundedMap<bool> _known = new(MaxQuestions);
    private readonly string? _path;
    private readonly ILogger _log;
    private int _lines;

    public RecalledQuestions(IConfiguration configuration, ILogger<RecalledQuestions> log, SharedJournal? shared = null)
    {
        _log = log;
        var path = configuration["Mesh:Data"] is { Length: > 0 } data ? Path.Combine(data, "nodes", "recalled.txt") : null;
        _path = shared is null ? path : null;
        try
        {
            foreach (var line in File.Exists(path) ? File.ReadLines(path) : [])
            {
                _lines++;
                if (line is [.. var key, '+' or '-'] && ValueHash.IsHash(key))
                    _known.Set(key, line[^1] == '+');
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogFault(fault.Message);
        }
    }

    public bool IsEmpty => _known.Values.Count == 0;

    /// <returns>Whether untrusted machines may read its memories. Null: it got none.</returns>
    public bool? Find(string owner, string hash) => _known.Values.TryGetValue(ValueHash.Of(owner + hash), out var isAllowed) ? isAllowed : null;

    public void Set(string owner, string hash, bool isAllowed)
    {
        if (Find(owner, hash) == isAllowed)
            return;
        var key = ValueHash.Of(owner + hash);
        _known.Set(key, isAllowed);
        if (_path is null)
            return;
        try
        {
            OwnerOnly.MakeFolder(Path.GetDirectoryName(_path)!);
            // The break comes first, so that a line that a crash cut off does not spoil this one.
            File.AppendAllText(_path, $"\n{key}{(isAllowed ? '+' : '-')}");
            if (++_lines < 2 * MaxQuestions)
                return;
            var newest = File.ReadAllLines(_path).Where(line => line.Length > 0).Reverse().DistinctBy(line => line[..^1]).Take(MaxQuestions);
            DurableFile.Write(_path, Encoding.UTF8.GetBytes(string.Join('\n', newest.Reverse())));
            _lines = MaxQuestions;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogFault(fault.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to keep over a restart which conversations have used a memory: {Reason}")]
    private partial void LogFault(string reason);
}
