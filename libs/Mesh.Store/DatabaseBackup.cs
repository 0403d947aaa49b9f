using System.Data.Common;
using System.Net.Sockets;
using Mesh.Platform.Files;

namespace Mesh.Store;

/// <summary>Copies the rows that tables declare for a backup into a new SQLite file, as they were at one moment. Routers may run meanwhile.</summary>
public static class DatabaseBackup
{
    /// <exception cref="IOException">It cannot be read, or the copy cannot be written.</exception>
    public static void OfFile(string path, string copy) => Write(() => SqliteDatabase.Connect(path), copy, fault => fault.Message);

    /// <inheritdoc cref="OfFile"/>
    public static void OfServer(string connectionString, string copy)
    {
        using var source = SharedDatabase.SourceOf(connectionString);
        Write(source.OpenConnection, copy, fault => $"{SharedDatabase.ReasonOf(fault)}.");
    }

    private static void Write(Func<DbConnection> connect, string copy, Func<Exception, string> reasonOf)
    {
        try
        {
            using var from = new Sql(connect()) { OnlyReads = true, Timeout = TimeSpan.FromMinutes(10) };
            OwnerOnly.CreateFile(copy).Dispose();
            using var to = new Sql(SqliteDatabase.Connect(copy));
            from.InTransaction(() => to.InTransaction(() => Copy(from, to)));
        }
        catch (Exception fault) when (fault is DbException or TimeoutException or SocketException)
        {
            throw new IOException($"The router's database cannot be copied: {reasonOf(fault)}");
        }
    }

    /// <summary>The copy has the same version, so the router that opens it runs the migrations that it lacks.</summary>
    private static void Copy(Sql from, Sql to)
    {
        if (!from.IsSqlite)
            from.Run($"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        var version = Tables.Versions.ExistsIn(from) ? Migrations.ReadVersion(from) : 0;
        if (version > Migrations.Count)
            throw new IOException("A newer release has written the router's database. Make the backup with that release's command.");
        Migrations.Apply(to, version);
        foreach (var table in Tables.All.Where(table => table.Backup != InBackup.No && table.ExistsIn(to)))
            table.Insert(to, table.ReadForCopy(from, table.Backup.Where));
    }
}
