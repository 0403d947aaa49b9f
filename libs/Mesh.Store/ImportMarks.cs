namespace Mesh.Store;

/// <summary>Makes an import happen once. Its source goes after the commit, so a router that dies in between finds both.</summary>
public static class ImportMarks
{
    /// <summary>Each database has a random mark that begins with this. By it, a database knows a backup of its own.</summary>
    public const string Origin = "origin ";

    /// <returns>False: it was imported before.</returns>
    public static bool TryAdd(Sql sql, string name, TimeProvider time) =>
        sql.Run($"INSERT INTO imports VALUES ({name}, {time.GetUtcNow().UtcTicks}) ON CONFLICT DO NOTHING") > 0;

    internal static void AddOrigin(Sql sql) => sql.Run(
        $"INSERT INTO imports SELECT {Origin + Guid.NewGuid()}, 0 WHERE NOT EXISTS (SELECT 1 FROM imports WHERE name LIKE {Origin + "%"})");
}
