namespace Mesh.Store;

/// <summary>Paths in the data folder that the <c>mesh</c> command must know too.</summary>
public static class RouterFiles
{
    /// <summary>A lone router's SQLite files.</summary>
    public const string Usage = "nodes/usage.db", Users = "nodes/users.db", Chats = "nodes/chats.db", Calls = "nodes/calls.db";
}
