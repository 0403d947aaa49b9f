namespace Mesh.Store;

/// <summary>The tables of synced chats, in a lone router's file and in the shared database.</summary>
public static class ChatSchema
{
    /// <summary>
    /// A user's changes are numbered. A row's <c>change</c> is the last one that touched it, and <c>added</c> is the one that made it.
    /// A user without an epoch is being deleted. Times are the browsers' milliseconds since 1970.
    /// </summary>
    public const string First = """
        CREATE TABLE chat_users (owner TEXT PRIMARY KEY, epoch TEXT, change BIGINT NOT NULL, stamp TEXT NOT NULL, bytes BIGINT NOT NULL);
        CREATE TABLE chat_stamps (owner TEXT NOT NULL, change BIGINT NOT NULL, stamp TEXT NOT NULL, PRIMARY KEY (owner, change));
        CREATE TABLE chats (
            owner TEXT NOT NULL, id TEXT NOT NULL, life BIGINT NOT NULL, deleted BOOLEAN NOT NULL, change BIGINT NOT NULL, bytes BIGINT NOT NULL,
            title TEXT NOT NULL, renamed BIGINT NOT NULL, at BIGINT NOT NULL, leaf TEXT, PRIMARY KEY (owner, id));
        CREATE INDEX chats_by_change ON chats (owner, change);
        CREATE TABLE chat_messages (
            owner TEXT NOT NULL, chat TEXT NOT NULL, id TEXT NOT NULL, whole BOOLEAN NOT NULL, added BIGINT NOT NULL, change BIGINT NOT NULL,
            bytes BIGINT NOT NULL, body TEXT NOT NULL, PRIMARY KEY (owner, chat, id));
        CREATE TABLE chat_images (
            owner TEXT NOT NULL, chat TEXT NOT NULL, id TEXT NOT NULL, added BIGINT NOT NULL, bytes BIGINT NOT NULL, body BYTEA NOT NULL,
            PRIMARY KEY (owner, chat, id));
        CREATE INDEX chat_images_by_id ON chat_images (owner, id)
        """;
}
