namespace Mesh.Store;

/// <summary>The tables of answers that go on without a reader, in the <see cref="SharedDatabase"/> and in a lone router's file.</summary>
public static class AnswerSchema
{
    /// <summary>Times are .NET's ticks in UTC. A batch has the server-sent events from number <c>start</c> to before <c>stop</c>.</summary>
    public const string Tables = """
        CREATE TABLE answers (
            id TEXT PRIMARY KEY, owner TEXT NOT NULL, status TEXT NOT NULL, error TEXT, cancel BOOLEAN NOT NULL,
            began BIGINT NOT NULL, claimed BIGINT NOT NULL, events INTEGER NOT NULL, bytes BIGINT NOT NULL);
        CREATE INDEX answers_by_owner ON answers (owner, began);
        CREATE TABLE answer_batches (
            answer TEXT NOT NULL REFERENCES answers ON DELETE CASCADE, start INTEGER NOT NULL, stop INTEGER NOT NULL, events TEXT NOT NULL,
            PRIMARY KEY (answer, start))
        """;

    /// <summary>
    /// A chat names an answer by its <c>completion</c>, the id of 38 characters that its first event begins with.
    /// One that is <c>in_memory</c> has no batches. Its row lets other routers cancel it, and is running for as long as its router holds it.
    /// </summary>
    public const string Completions = """
        ALTER TABLE answers ADD COLUMN completion TEXT;
        ALTER TABLE answers ADD COLUMN in_memory BOOLEAN NOT NULL DEFAULT FALSE;
        UPDATE answers SET completion = (
            SELECT substr(events, 14, 38) FROM answer_batches WHERE answer = answers.id AND start = 0 AND events LIKE 'data: _"id":"chatcmpl-%')
        """;
}
