using System.Collections.Concurrent;

namespace Mesh.Memory;

/// <summary>Finds memories by their words. Safe for concurrent use.</summary>
public sealed class MemoryIndex
{
    private readonly ConcurrentDictionary<(string Scope, string Id), HashSet<string>> _words = [];

    public void Add(string scope, string id, string question, string correction) => _words[(scope, id)] = WordsOf(question);

    public void Remove(string scope, string id) => _words.TryRemove((scope, id), out _);

    public IReadOnlyList<MemoryHit> Find(IReadOnlyList<string> scopes, string question)
    {
        var words = WordsOf(question);
        return [.. _words.Where(pair => scopes.Contains(pair.Key.Scope) && pair.Value.SetEquals(words)).Select(pair => new MemoryHit(pair.Key.Scope, pair.Key.Id, 1))];
    }

    public IReadOnlyList<string> Replaces(string scope, string question, string correction) => [.. Find([scope], question).Select(hit => hit.Id)];

    private static HashSet<string> WordsOf(string text) => [.. text.ToLowerInvariant().Split([' ', '?', '.'], StringSplitOptions.RemoveEmptyEntries)];
}
