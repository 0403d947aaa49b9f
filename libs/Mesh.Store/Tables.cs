namespace Mesh.Store;

/// <summary>Every table that the <see cref="Migrations"/> make.</summary>
public static class Tables
{
    public static readonly Table
        Versions = new("mesh_migrations", "version", Owner.Nobody, Expiry.Never, InBackup.No) { StaysBehind = true },
        Requests = new("requests", "number", Owner.User("requests") with { Export = "record" }, new("arrived", TimeSpan.FromDays(30)), InBackup.No),
        RequestMachines = new("request_machines", "number, machine", Owner.OfParent, Expiry.Never, InBackup.No),
        RequestCounter = new("request_counter", "number", Owner.Nobody, Expiry.Never, InBackup.No) { StaysBehind = true },
        RequestDays = new("request_days", "day, owner", Owner.User(), Expiry.ByWriter, InBackup.No)
        {
            Sums = ["requests", "prompt", "cached", "completion"],
        },
        Usage = new("usage_counters", "day, owner, key_name, model", Owner.User("usage"), Expiry.ByWriter, InBackup.Yes)
        {
            Sums = ["requests", "prompt", "completion"],
        },
        Joins = new("user_joins", "id", Owner.Nobody, Expiry.Never, InBackup.Yes),
        Journal = new("router_journal", "number", Owner.Nobody, Expiry.ByWriter, InBackup.Yes) { IsNumbered = true },
        Ratings = new("ratings", "number", Owner.User("ratings") with { Export = "line" }, Expiry.Never, InBackup.Yes)
        {
            HasText = true,
            IsNumbered = true,
        },
        Memories = new("memories", "id", Owner.User("memories") with { Moves = false }, Expiry.Never, InBackup.Yes) { HasText = true, IsCached = true },
        TrainingExamples = new("training_examples", "id", Owner.User("training_examples"), Expiry.ByWriter, InBackup.Yes) { IsCached = true },
        Decisions = new("decisions", "id", Owner.User(), Expiry.At, InBackup.Yes),
        Imports = new("imports", "name", Owner.Nobody, Expiry.Never, InBackup.Yes),
        ToolCalls = new("tool_calls", "owner, id", Owner.User("tool_calls") with { Export = "id, output" }, Expiry.At, new(OnlyRetries))
        {
            HasText = true,
        };

    /// <summary>
    /// A call that waits may run after the backup, and without its row it cannot run again. The hashes of requests only refuse retries.
    /// </summary>
    private const string OnlyRetries = "digest = ''";

    public static IReadOnlyList<Table> Chats { get; } =
    [
        OfChats("chats", "owner, id", "chats") with { HasText = true },
        OfChats("chat_messages", "owner, chat, id") with { HasText = true },
        OfChats("chat_images", "owner, chat, id") with { HasText = true },
        OfChats("chat_stamps", "owner, change"),
        OfChats("chat_users", "owner"),
    ];

    public static IReadOnlyList<Table> Documents { get; } =
    [
        new("contents", "id", Owner.User(), Expiry.ByWriter, InBackup.Yes),
        new("content_parts", "content, place", Owner.User("file_contents") with { Export = "content, place, body" }, Expiry.Never, InBackup.Yes)
        {
            HasText = true,
        },
        new("collections", "id", Owner.User("collections"), Expiry.At, InBackup.Yes) { HasText = true },
        new("collection_shares", "collection, owner", Owner.User(), Expiry.Never, InBackup.Yes),
        new("files", "id", Owner.User("files"), Expiry.At, InBackup.Yes) { HasText = true },
        new("collection_files", "id", Owner.User("collection_files") with { Export = "collection, file, attributes" }, Expiry.Never, InBackup.Yes)
        {
            HasText = true,
        },
        new("passages", "entry, place", Owner.OfParent, Expiry.Never, InBackup.Yes) { HasText = true },
    ];

    /// <summary>A parent comes before its children.</summary>
    public static IReadOnlyList<Table> All { get; } =
    [
        Versions,
        new("router_notes", "topic, router", Owner.Nobody, Expiry.ByWriter, InBackup.No) { StaysBehind = true },
        new("changes", "topic, version", Owner.Nobody, Expiry.ByWriter, InBackup.No) { StaysBehind = true },
        new("entries", "name", Owner.Nobody, Expiry.At, InBackup.Yes),
        Imports, Journal, Joins,
        new("user_sign_ins", "id", new("id") { Moves = false }, Expiry.ByWriter, InBackup.Yes),
        new("answers", "id", Owner.User("answers"), Expiry.ByWriter, InBackup.No),
        new("answer_batches", "answer, start", Owner.OfParent, Expiry.Never, InBackup.No) { HasText = true },
        new("responses", "id", Owner.User("responses"), Expiry.At, InBackup.Yes) { HasText = true },
        new("response_images", "response, item, place", Owner.OfParent, Expiry.Never, InBackup.Yes) { HasText = true },
        // The responses that are still in Dapr's state. See FormerState.
        new("user_responses", "id", Owner.User(), Expiry.At, InBackup.Yes),
        Requests, RequestMachines, RequestCounter, RequestDays,
        Ratings, TrainingExamples, Decisions, Memories,
        .. Chats,
        Usage,
        new("usage_reservations", "router, owner", Owner.User() with { Moves = false }, Expiry.At, InBackup.No) { StaysBehind = true },
        new("usage_writers", "router", Owner.Nobody, Expiry.At, InBackup.No) { StaysBehind = true },
        ToolCalls,
        .. Documents,
        new("batches", "id", Owner.User("batches") with { Export = "record" }, Expiry.At, InBackup.Yes) { HasText = true },
        new("batch_lines", "batch, place", Owner.OfParent, Expiry.Never, InBackup.Yes) { HasText = true },
    ];

    /// <summary>A join must number their changes anew.</summary>
    private static Table OfChats(string name, string key, string? kind = null) =>
        new(name, key, Owner.User(kind) with { Moves = false }, Expiry.Never, InBackup.Yes);
}
