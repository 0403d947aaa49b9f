namespace Architecture.Tests.Folders;

/// <summary>Finds cycles at every level of a project's tree. The nodes of a level are the subfolders, each with all below it, and the folder's own files as "*.cs".</summary>
internal static class FolderCycles
{
    /// <summary>The shortest cycle through each folder that is in one, with a file and a type for each edge.</summary>
    public static IReadOnlyList<string> Find(IEnumerable<FolderUse> uses)
    {
        var edges = uses.Select(Edge.Of).DistinctBy(e => (e.From, e.To)).ToLookup(e => e.From);
        return [.. edges.Select(node => ShortestCycle(node.Key, edges)).OfType<Edge[]>().OrderBy(cycle => cycle.Length)
            .DistinctBy(cycle => string.Join(' ', cycle.Select(e => e.From).Order(StringComparer.Ordinal))).Select(Describe)];
    }

    private static Edge[]? ShortestCycle(string start, ILookup<string, Edge> edges)
    {
        var seen = new HashSet<string>();
        var paths = new Queue<Edge[]>(edges[start].Select(edge => new[] { edge }));
        while (paths.TryDequeue(out var path))
        {
            if (path[^1].To == start)
                return path;
            if (seen.Add(path[^1].To))
                foreach (var edge in edges[path[^1].To])
                    paths.Enqueue([.. path, edge]);
        }
        return null;
    }

    private static string Describe(Edge[] cycle) => $"{string.Join(" -> ", cycle.Select(e => e.From))} -> {cycle[0].From}: {string.Join("; ", cycle.Select(e => e.Use))}";

    private sealed record Edge(string From, string To, FolderUse Use)
    {
        /// <summary>A use is an edge at the level where the two paths part.</summary>
        public static Edge Of(FolderUse use)
        {
            string[] from = Parts(use.From), to = Parts(use.To);
            var length = from.AsSpan().CommonPrefixLength(to) + 1;
            return new(string.Join('/', from[..length]), string.Join('/', to[..length]), use);
        }

        private static string[] Parts(string folder) => [.. folder.Split('/', StringSplitOptions.RemoveEmptyEntries), "*.cs"];
    }
}
