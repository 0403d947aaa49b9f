using System.Security.Cryptography;
using Mesh.Platform.Files;
using Mesh.Store;
using Microsoft.Data.Sqlite;

namespace Mesh.Features.Imports;

/// <summary>
/// Moves the files of a data folder into the database: those from before format 48, and with <c>Mesh__Database</c> also the router's own.
/// Each is one transaction, and is deleted afterwards, because a copy that stayed would outlive a user's deletion.
/// </summary>
public sealed partial class FolderImport(string data, bool isShared, TimeProvider time, ILogger<FolderImport> log) : IDatabaseImport
{
    private static readonly string[] Databases = ["nodes/users.db", "nodes/usage.db", "nodes/chats.db", "nodes/calls.db", "answers/answers.db"];

    public bool IsDue => Sources().Any();

    public void Run(Sql sql)
    {
        using var held = FileLock.TryTake(PathOf("import.lock"))
            ?? throw new ImportException("Another router is moving the data folder's files into it.");
        foreach (var source in Sources())
            try
            {
                Move(sql, source);
            }
            catch (SqliteException fault) when (fault.SqliteErrorCode is SQLitePCL.raw.SQLITE_CORRUPT or SQLitePCL.raw.SQLITE_NOTADB)
            {
                // It would keep all other data from being used.
                File.Move(source.Files[0], $"{source.Files[0]}.damaged", overwrite: true);
                LogDamaged(source.Files[0]);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException || (fault is SqliteException && !sql.IsSqlite))
            {
                throw new ImportException($"{Path.GetRelativePath(data, source.Files[0])} cannot be moved into it. {fault.Message}", fault);
            }
    }

    private static Source OfDatabase(string path) => new([path], to =>
    {
        using var from = new Sql(Connect(path));
        TableImport.Run(from, to);
    }, IsDatabase: true);

    private static bool IsOfToday(string path) => Path.GetFileName(path) == Path.GetFileName(SqliteDatabase.FileName);

    /// <summary>Only today's file can be open in a router that runs.</summary>
    private static SqliteConnection Connect(string path) => SqliteDatabase.Connect(path, locks: IsOfToday(path));

    /// <summary>Takes in what a killed router has left in a log, so that one file has it all. Doing it again changes no byte.</summary>
    private static void Prepare(string path)
    {
        using var from = new Sql(Connect(path));
        from.Run($"PRAGMA locking_mode = EXCLUSIVE; SELECT COUNT(*) FROM sqlite_schema; PRAGMA journal_mode = DELETE");
        if (!IsOfToday(path))
            return;
        Migrations.Apply(from, Migrations.Count);
        if (Migrations.ReadVersion(from) > Migrations.Count)
            throw new IOException("A newer release has written it. Upgrade this router.");
    }

    private static string HashOf(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return Convert.ToHexStringLower(SHA256.HashData(file));
    }

    private void Move(Sql sql, Source source)
    {
        if (source.IsDatabase)
            Prepare(source.Files[0]);
        var name = Path.GetRelativePath(data, source.Files[0]).Replace('\\', '/');
        var mark = $"{name} {HashOf(source.Files[0])}";
        sql.InTransaction(() =>
        {
            sql.Lock(Tables.Imports.Name);
            if (ImportMarks.TryAdd(sql, mark, time))
                source.Import(sql);
        });
        // The first goes last, so what a crash leaves has the same mark.
        foreach (var file in source.Files.Reverse().Prepend($"{source.Files[0]}-shm"))
            DurableFile.Delete(file);
        LogMoved(name);
    }

    /// <summary>The older data comes first.</summary>
    private IEnumerable<Source> Sources()
    {
        string[] routers = Directory.Exists(PathOf("requests")) ? [.. Directory.GetDirectories(PathOf("requests")).Order(StringComparer.Ordinal)] : [];
        Source[] all =
        [
            .. isShared ? [OfDatabase(PathOf(SqliteDatabase.FileName))] : Array.Empty<Source>(),
            .. Databases.Select(name => OfDatabase(PathOf(name))),
            .. routers.Select(folder => new Source(Format19.FilesIn(folder), sql => Format19.Import(sql, folder, time))),
            .. routers.Select(folder => OfDatabase(Path.Combine(folder, "requests.db"))),
            OfLines("labels.old.jsonl", LineImport.Labels), OfLines("labels.jsonl", LineImport.Labels),
            OfLines("feedback.jsonl", LineImport.Ratings), OfLines("nodes/recalled.txt", LineImport.Recalled),
        ];
        return all.Where(source => source.Files is [var first, ..] && File.Exists(first));
    }

    /// <summary>A crash could leave a half-written copy beside it.</summary>
    private Source OfLines(string name, Func<Sql, IEnumerable<string>, int> import) => new([PathOf(name), PathOf($"{name}.new")], sql =>
    {
        if (import(sql, File.ReadLines(PathOf(name)).Where(line => line.Length > 0)) is > 0 and var count)
            LogUnreadable(count, name);
    });

    private string PathOf(string name) => Path.GetFullPath(Path.Combine(data, name));

    [LoggerMessage(LogLevel.Information, "Moved {File} into the router's database.")]
    private partial void LogMoved(string file);

    [LoggerMessage(LogLevel.Warning, "{Count} lines of {File} were cut off or damaged, and were not moved into the router's database.")]
    private partial void LogUnreadable(int count, string file);

    [LoggerMessage(LogLevel.Error, "{File} is damaged, so it was not moved into the router's database. Its name now ends in .damaged.")]
    private partial void LogDamaged(string file);

    private sealed record Source(string[] Files, Action<Sql> Import, bool IsDatabase = false);
}
