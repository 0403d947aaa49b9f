using Mesh.Contracts.Requests;

namespace Mesh.Features.Tools.Calls;

/// <summary>The newest results that must stay off the disk, for an approval that is sent again after a lost connection. Safe for concurrent use.</summary>
public sealed class UnstoredResults(TimeProvider time)
{
    private const int MaxCount = 1024, MaxCharacters = 16 << 20;

    private static readonly TimeSpan Life = TimeSpan.FromHours(1);

    private readonly List<(string Owner, string Call, ToolResult Result, DateTimeOffset Expires)> _results = [];

    public void Add(string owner, string call, ToolResult result)
    {
        lock (_results)
        {
            var now = time.GetUtcNow();
            _results.Add((owner, call, result, now + Life));
            while (_results.Count > MaxCount || _results[0].Expires <= now
                || (_results.Count > 1 && _results.Sum(one => (long)one.Result.Text.Length) > MaxCharacters))
                _results.RemoveAt(0);
        }
    }

    public ToolResult? Find(IReadOnlyList<string> owners, string call)
    {
        lock (_results)
            return _results.Find(one => one.Call == call && owners.Contains(one.Owner) && one.Expires > time.GetUtcNow()).Result;
    }

    public void Remove(IReadOnlyList<string> owners)
    {
        lock (_results)
            _results.RemoveAll(one => owners.Contains(one.Owner));
    }
}
