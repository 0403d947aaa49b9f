namespace Mesh.Store;

/// <summary>The table that keeps a tool's call from running twice, in the <see cref="SharedDatabase"/> and in a lone router's file.</summary>
public static class CallSchema
{
    /// <summary>Times are .NET's ticks in UTC. A row is a call that needs approval, or the hash of a request that has run one without.</summary>
    public const string Tables = """
        CREATE TABLE tool_calls (
            owner TEXT NOT NULL, id TEXT NOT NULL, digest TEXT NOT NULL, began BIGINT, failed BOOLEAN NOT NULL, output TEXT,
            expires BIGINT NOT NULL, PRIMARY KEY (owner, id));
        CREATE INDEX tool_calls_by_expiry ON tool_calls (expires)
        """;

    /// <summary>
    /// For a backup. A call that waits may run afterwards, and without its row it cannot run again. The hashes of requests stay,
    /// because they only refuse retries.
    /// </summary>
    public const string ForgetApprovals = "DELETE FROM tool_calls WHERE digest <> ''";
}
