using System.Text.Json.Nodes;
using Mesh.Accounts.Users;
using Mesh.Features.Chats.Storage;
using Mesh.Store;

namespace Mesh.Features.Imports;

/// <summary>Adds the tables of a SQLite file to the database, which may have data of the same users.</summary>
internal static class TableImport
{
    /// <summary>No user's id begins with it.</summary>
    private const string Incoming = "\n";

    public static void Run(Sql from, Sql to)
    {
        Table[] tables = [.. Tables.All.Where(table => !table.StaysBehind && table.ExistsIn(from))];
        var isOwnBackup = tables.Contains(Tables.Imports) && OriginsOf(from).Intersect(OriginsOf(to)).Any();
        to.Lock(Tables.RequestDays.Name);
        var offset = to.Number($"SELECT number FROM request_counter");
        var syncing = new ChatUsers(to, new()).ListOwners().ToHashSet();
        foreach (var table in tables)
        {
            to.Lock(table.Name);
            var rows = table.ReadForCopy(from);
            if (table == Tables.Joins)
                foreach (var row in rows)
                    UserDirectory.Join(to, (string)row["id"]!, (string)row["target"]!);
            // This database has counted that use already.
            else if (isOwnBackup && table.Sums is not [])
                (table with { Sums = [] }).Insert(to, rows);
            else
                table.Insert(to, table == Tables.Requests || table == Tables.RequestMachines ? rows.Select(row => Renumbered(row, offset))
                    : Tables.Chats.Contains(table) ? rows.Select(row => SetAside(row, syncing))
                    : rows);
        }
        if (Tables.RequestCounter.ExistsIn(from))
            to.Run($"UPDATE request_counter SET number = number + {from.Number($"SELECT number FROM request_counter")}");
        to.Run(Sql.Raw(Migrations.FindCompletions));
        MergeChats(to);
    }

    private static List<string> OriginsOf(Sql sql) =>
        sql.Query($"SELECT name FROM imports WHERE name LIKE {ImportMarks.Origin + "%"}", row => row.GetString(0));

    private static Row Renumbered(Row row, long offset)
    {
        row["number"] = (long)row["number"]! + offset;
        if (offset > 0 && row.GetValueOrDefault("record") is string json && JsonNode.Parse(json) is { } record)
        {
            record["number"] = (long)row["number"]!;
            row["record"] = record.ToJsonString();
        }
        return row;
    }

    /// <summary>The numbers of a user's changes differ between two databases, so such chats are merged as after a join.</summary>
    private static Row SetAside(Row row, HashSet<string> syncing)
    {
        if (syncing.Contains((string)row["owner"]!))
            row["owner"] = Incoming + row["owner"];
        return row;
    }

    private static void MergeChats(Sql sql)
    {
        var users = new ChatUsers(sql, new());
        foreach (var incoming in users.ListOwners().Where(owner => owner.StartsWith(Incoming, StringComparison.Ordinal)))
            if (!users.Move(incoming, incoming[Incoming.Length..]))
                // One of the two was turning sync off, which deletes the chats.
                foreach (var table in Tables.Chats)
                    sql.Run($"DELETE FROM {table.SqlName} WHERE owner = {incoming}");
    }
}
