namespace Mesh.Store;

/// <summary>Paths in the data folder that the <c>mesh</c> command must know too.</summary>
public static class RouterFiles
{
    /// <summary>The router's program, which it starts again to check a tokenizer or to convert an image.</summary>
    public const string Program = "Router.Api";

    /// <summary>A lone router's SQLite files.</summary>
    public const string Usage = "nodes/usage.db", Users = "nodes/users.db", Chats = "nodes/chats.db", Calls = "nodes/calls.db";
}
