namespace Mesh.Store;

/// <summary>
/// The schema of the <see cref="Database"/>, on SQLite and PostgreSQL. A released migration never changes.
/// Times are .NET's ticks in UTC, and a day is its <see cref="DateOnly.DayNumber"/>. Declare each new table in <see cref="Tables"/>.
/// </summary>
public static class Migrations
{
    /// <summary>A chat names an answer by its <c>completion</c>, the id of 38 characters that its first event begins with.</summary>
    public const string FindCompletions = """
        UPDATE answers SET completion = (
            SELECT substr(events, 14, 38) FROM answer_batches WHERE answer = answers.id AND start = 0 AND events LIKE 'data: _"id":"chatcmpl-%')
        WHERE completion IS NULL
        """;

    private const string Identity = "BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY";

    private static readonly string[] All =
    [
        """
        CREATE UNLOGGED TABLE router_notes (
            topic TEXT NOT NULL, router TEXT NOT NULL, note TEXT NOT NULL, expires TIMESTAMPTZ NOT NULL, PRIMARY KEY (topic, router))
        """,
        // A model is in upper case.
        """
        CREATE TABLE requests (
            number BIGINT PRIMARY KEY, id TEXT NOT NULL, request_id TEXT, owner TEXT NOT NULL, key_name TEXT, model TEXT NOT NULL,
            background BOOLEAN NOT NULL, arrived BIGINT NOT NULL, ended BIGINT, seconds DOUBLE PRECISION NOT NULL,
            bytes INTEGER NOT NULL, record TEXT NOT NULL, counts TEXT);
        CREATE INDEX requests_by_id ON requests (id);
        CREATE INDEX requests_by_request_id ON requests (request_id);
        CREATE INDEX requests_by_owner ON requests (owner, background, number);
        CREATE INDEX requests_by_arrival ON requests (arrived);
        CREATE INDEX requests_by_kind ON requests (background, number, bytes, seconds, ended, key_name, model);
        CREATE TABLE request_machines (
            number BIGINT NOT NULL REFERENCES requests ON DELETE CASCADE, machine TEXT NOT NULL, PRIMARY KEY (number, machine));
        CREATE TABLE request_days (
            day INTEGER NOT NULL, owner TEXT NOT NULL, key_name TEXT, door BOOLEAN NOT NULL, requests BIGINT NOT NULL,
            prompt BIGINT NOT NULL, cached BIGINT NOT NULL, completion BIGINT NOT NULL, PRIMARY KEY (day, owner));
        CREATE TABLE request_counter (number BIGINT NOT NULL);
        INSERT INTO request_counter VALUES (0)
        """,
        $"""
        CREATE TABLE request_imports (hash TEXT PRIMARY KEY);
        CREATE TABLE router_journal (number {Identity}, topic TEXT NOT NULL, entry TEXT NOT NULL);
        CREATE INDEX router_journal_by_topic ON router_journal (topic, number);
        CREATE TABLE ratings (
            number {Identity}, hash TEXT NOT NULL UNIQUE, person TEXT NOT NULL, key_fingerprint TEXT,
            answer TEXT NOT NULL, rated BIGINT NOT NULL, bytes INTEGER NOT NULL, line TEXT NOT NULL)
        """,
        """
        CREATE TABLE usage_counters (
            day INTEGER NOT NULL, owner TEXT NOT NULL, key_name TEXT NOT NULL, model TEXT NOT NULL,
            requests BIGINT NOT NULL, prompt BIGINT NOT NULL, completion BIGINT NOT NULL, PRIMARY KEY (day, owner, key_name, model));
        CREATE TABLE usage_reservations (
            router TEXT NOT NULL, owner TEXT NOT NULL, tokens BIGINT NOT NULL, expires BIGINT NOT NULL, PRIMARY KEY (router, owner));
        CREATE TABLE usage_writers (router TEXT PRIMARY KEY, batch BIGINT NOT NULL, expires BIGINT NOT NULL);
        CREATE TABLE usage_lock (turn BIGINT NOT NULL);
        INSERT INTO usage_lock VALUES (0)
        """,
        """
        CREATE TABLE user_joins (id TEXT PRIMARY KEY, target TEXT NOT NULL);
        CREATE TABLE user_sign_ins (id TEXT PRIMARY KEY, name TEXT NOT NULL, seen BIGINT NOT NULL);
        CREATE TABLE user_responses (id TEXT PRIMARY KEY, owner TEXT NOT NULL, expires BIGINT NOT NULL);
        CREATE INDEX user_responses_by_owner ON user_responses (owner, id);
        CREATE INDEX user_responses_by_expiry ON user_responses (expires);
        CREATE TABLE user_lock (turn BIGINT NOT NULL);
        INSERT INTO user_lock VALUES (0)
        """,
        // A user's changes are numbered. A row's `change` is the last one that touched it, and `added` is the one that made it.
        // A user without an epoch is being deleted. Times are the browsers' milliseconds since 1970.
        """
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
        """,
        // A batch has the server-sent events from number `start` to before `stop`.
        """
        CREATE TABLE answers (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, status TEXT NOT NULL, error TEXT, cancel BOOLEAN NOT NULL,
            began BIGINT NOT NULL, claimed BIGINT NOT NULL, events INTEGER NOT NULL, bytes BIGINT NOT NULL);
        CREATE INDEX answers_by_owner ON answers (owner, began);
        CREATE TABLE answer_batches (
            answer TEXT NOT NULL REFERENCES answers ON DELETE CASCADE, start INTEGER NOT NULL, stop INTEGER NOT NULL, events TEXT NOT NULL,
            PRIMARY KEY (answer, start))
        """,
        // A row is a call that needs approval, or the hash of a request that has run one without.
        """
        CREATE TABLE tool_calls (
            owner TEXT NOT NULL, id TEXT NOT NULL, digest TEXT NOT NULL, began BIGINT, failed BOOLEAN NOT NULL, output TEXT,
            expires BIGINT NOT NULL, PRIMARY KEY (owner, id));
        CREATE INDEX tool_calls_by_expiry ON tool_calls (expires)
        """,
        // An answer that is `in_memory` has no batches. Its row lets other routers cancel it.
        $"""
        ALTER TABLE answers ADD COLUMN completion TEXT;
        ALTER TABLE answers ADD COLUMN in_memory BOOLEAN NOT NULL DEFAULT FALSE;
        {FindCompletions}
        """,
        // Format 48. A rating's owner is as `Caller.OwnerOf` gives it. A response's `image_bytes` become 0 when its images are evicted.
        """
        DROP TABLE request_imports;
        DROP TABLE usage_lock;
        DROP TABLE user_lock;
        CREATE TABLE imports (name TEXT PRIMARY KEY, at BIGINT NOT NULL);
        CREATE TABLE entries (name TEXT PRIMARY KEY, tag TEXT NOT NULL, expires BIGINT NOT NULL, body TEXT NOT NULL);
        CREATE TABLE changes (topic TEXT NOT NULL, version BIGINT NOT NULL, ids TEXT NOT NULL, PRIMARY KEY (topic, version));
        CREATE TABLE memories (id TEXT PRIMARY KEY, owner TEXT NOT NULL, body TEXT NOT NULL);
        CREATE INDEX memories_by_owner ON memories (owner);
        CREATE TABLE training_examples (id TEXT PRIMARY KEY, owner TEXT NOT NULL, body TEXT NOT NULL);
        CREATE INDEX training_examples_by_owner ON training_examples (owner);
        CREATE TABLE decisions (id TEXT PRIMARY KEY, owner TEXT NOT NULL, expires BIGINT NOT NULL, body TEXT NOT NULL);
        CREATE INDEX decisions_by_owner ON decisions (owner);
        CREATE INDEX decisions_by_expiry ON decisions (expires);
        CREATE TABLE responses (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, expires BIGINT NOT NULL, image_bytes BIGINT NOT NULL, body BYTEA NOT NULL);
        CREATE INDEX responses_by_owner ON responses (owner, expires);
        CREATE INDEX responses_by_expiry ON responses (expires);
        CREATE INDEX responses_with_images ON responses (expires) WHERE image_bytes > 0;
        CREATE TABLE response_images (
            response TEXT NOT NULL REFERENCES responses ON DELETE CASCADE, item INTEGER NOT NULL, place INTEGER NOT NULL, body BYTEA NOT NULL,
            PRIMARY KEY (response, item, place));
        ALTER TABLE ratings ADD COLUMN owner TEXT NOT NULL DEFAULT 'anybody:';
        UPDATE ratings SET owner = person || ':' || COALESCE(key_fingerprint, '?') WHERE person <> '';
        CREATE INDEX ratings_by_owner ON ratings (owner, number);
        CREATE INDEX ratings_by_answer ON ratings (answer);
        CREATE INDEX usage_counters_by_owner ON usage_counters (owner);
        CREATE INDEX request_days_by_owner ON request_days (owner)
        """,
        // Format 50. A content that no file has is deleted once its upload no longer `holds` it. A file with a `collection` goes with that.
        // A share's owner is the reader. A collection's file needs work once it is `due`, and its `stamp` changes with what a search needs of it.
        """
        CREATE TABLE contents (id TEXT PRIMARY KEY, owner TEXT NOT NULL, hash TEXT NOT NULL, bytes BIGINT NOT NULL, holds BIGINT NOT NULL);
        CREATE INDEX contents_by_owner ON contents (owner, hash, bytes);
        CREATE TABLE content_parts (
            content TEXT NOT NULL REFERENCES contents ON DELETE CASCADE, place INTEGER NOT NULL, owner TEXT NOT NULL, body BYTEA NOT NULL,
            PRIMARY KEY (content, place));
        CREATE INDEX content_parts_by_owner ON content_parts (owner);
        CREATE TABLE collections (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, name TEXT NOT NULL, description TEXT, metadata TEXT NOT NULL, everybody BOOLEAN NOT NULL,
            created BIGINT NOT NULL, used BIGINT NOT NULL, idle_days INTEGER, expires BIGINT NOT NULL);
        CREATE INDEX collections_by_owner ON collections (owner);
        CREATE TABLE collection_shares (
            collection TEXT NOT NULL REFERENCES collections ON DELETE CASCADE, owner TEXT NOT NULL, name TEXT NOT NULL,
            PRIMARY KEY (collection, owner));
        CREATE INDEX collection_shares_by_owner ON collection_shares (owner);
        CREATE TABLE files (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, name TEXT NOT NULL, purpose TEXT NOT NULL,
            content TEXT NOT NULL REFERENCES contents ON DELETE CASCADE, hash TEXT NOT NULL, bytes BIGINT NOT NULL,
            created BIGINT NOT NULL, expires BIGINT NOT NULL, collection TEXT REFERENCES collections ON DELETE CASCADE);
        CREATE INDEX files_by_owner ON files (owner, id);
        CREATE INDEX files_by_content ON files (content);
        CREATE INDEX files_by_collection ON files (collection);
        CREATE INDEX files_by_expiry ON files (expires);
        CREATE TABLE collection_files (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, collection TEXT NOT NULL REFERENCES collections ON DELETE CASCADE,
            file TEXT NOT NULL REFERENCES files ON DELETE CASCADE, name TEXT NOT NULL, batch TEXT, attributes TEXT NOT NULL,
            max_tokens INTEGER NOT NULL, created BIGINT NOT NULL, status TEXT NOT NULL, error_code TEXT, note TEXT, due BIGINT,
            attempts INTEGER NOT NULL DEFAULT 0, stamp BIGINT NOT NULL DEFAULT 0, passages INTEGER NOT NULL DEFAULT 0,
            bytes BIGINT NOT NULL DEFAULT 0, embedder TEXT NOT NULL DEFAULT '', embedded INTEGER NOT NULL DEFAULT 0, UNIQUE (collection, file));
        CREATE INDEX collection_files_by_owner ON collection_files (owner, bytes);
        CREATE INDEX collection_files_by_file ON collection_files (file);
        CREATE INDEX collection_files_by_name ON collection_files (collection, name);
        CREATE INDEX collection_files_by_stamp ON collection_files (collection, stamp);
        CREATE INDEX collection_files_by_due ON collection_files (owner, due) WHERE due IS NOT NULL;
        CREATE TABLE passages (
            entry TEXT NOT NULL REFERENCES collection_files ON DELETE CASCADE, place INTEGER NOT NULL, page INTEGER NOT NULL,
            heading TEXT NOT NULL, body TEXT NOT NULL, vector BYTEA, PRIMARY KEY (entry, place))
        """,
        // Format 51. A batch's `record` is JSON, and its other columns serve queries. `LineQueue` says what a line's `due` means.
        """
        CREATE TABLE batches (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, due BIGINT, bytes BIGINT NOT NULL, untold BOOLEAN NOT NULL, expires BIGINT NOT NULL,
            record TEXT NOT NULL);
        CREATE INDEX batches_by_owner ON batches (owner, id);
        CREATE INDEX batches_by_due ON batches (due) WHERE due IS NOT NULL;
        CREATE INDEX batches_untold ON batches (id) WHERE untold;
        CREATE INDEX batches_by_expiry ON batches (expires);
        CREATE TABLE batch_lines (
            batch TEXT NOT NULL REFERENCES batches ON DELETE CASCADE, place INTEGER NOT NULL, custom_id TEXT NOT NULL, model TEXT NOT NULL,
            sort_key TEXT NOT NULL, attempts INTEGER NOT NULL, due BIGINT, failed BOOLEAN NOT NULL, body TEXT NOT NULL, result TEXT NOT NULL,
            PRIMARY KEY (batch, place));
        CREATE INDEX batch_lines_by_due ON batch_lines (batch, due, sort_key, place) WHERE due IS NOT NULL
        """,
    ];

    public static int Count => All.Length;

    public static int ReadVersion(Sql sql) => (int)sql.Number($"SELECT CAST(MAX(version) AS BIGINT) FROM mesh_migrations");

    /// <summary>All or nothing. Routers that start together take turns.</summary>
    /// <param name="count">Of migrations that it is to have.</param>
    public static void Apply(Sql sql, int count) => sql.InTransaction(() =>
    {
        sql.Lock("mesh_migrations");
        sql.Run($"CREATE TABLE IF NOT EXISTS mesh_migrations (version INTEGER PRIMARY KEY)");
        for (var version = ReadVersion(sql); version < count; version++)
        {
            var text = sql.IsSqlite ? All[version].Replace("UNLOGGED ", "").Replace(Identity, "INTEGER PRIMARY KEY AUTOINCREMENT") : All[version];
            sql.Run($"INSERT INTO mesh_migrations VALUES ({version + 1}); {Sql.Raw(text)}");
        }
    });
}
