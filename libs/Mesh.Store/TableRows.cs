using System.Data.Common;

namespace Mesh.Store;

/// <summary>A row of any table, by column. Its values suit both databases.</summary>
public sealed class Row() : OrderedDictionary<string, object?>(StringComparer.Ordinal)
{
    public static Row Read(DbDataReader reader)
    {
        var row = new Row();
        // SQLite gives a boolean as a number, which PostgreSQL would refuse.
        for (var i = 0; i < reader.FieldCount; i++)
            row[reader.GetName(i)] = reader.IsDBNull(i) ? null : reader.GetDataTypeName(i) == "BOOLEAN" ? reader.GetBoolean(i) : reader.GetValue(i);
        return row;
    }
}

/// <summary>What can be done to any <see cref="Table"/>.</summary>
public static class TableRows
{
    private const int MaxInserted = 32, MaxInsertedBytes = 1 << 20, MaxDeleted = 500;

    extension(Table table)
    {
        /// <summary>Null: its rows have no time.</summary>
        public FormattableString? ExpiredAt(DateTimeOffset now) =>
            table.Expiry.Column is { } column ? (FormattableString)$"{Sql.Raw(column)} <= {(now - table.Expiry.Age).UtcTicks}" : null;

        public bool ExistsIn(Sql sql) => sql.Number(sql.IsSqlite
            ? $"SELECT COUNT(*) FROM sqlite_schema WHERE name = {table.Name}" : (FormattableString)$"SELECT COUNT(to_regclass({table.Name}))") > 0;

        /// <summary>Deletes in parts, so that no transaction takes long.</summary>
        /// <returns>How many rows there were.</returns>
        public async Task<int> DeleteAsync(Database database, FormattableString where, CancellationToken cancellationToken)
        {
            var (name, key, count) = (table.SqlName, Sql.Raw(table.Key), 0);
            while (await table.HasAsync(database, where, cancellationToken))
                count += await database.WriteAsync(sql =>
                {
                    Changes.Reset(sql, table);
                    return sql.Run($"DELETE FROM {name} WHERE ({key}) IN (SELECT {key} FROM {name} WHERE {where} LIMIT {MaxDeleted})");
                }, cancellationToken);
            return count;
        }

        /// <summary>Gives one user's rows to another.</summary>
        public async Task MoveAsync(Database database, string from, string to, CancellationToken cancellationToken)
        {
            var (name, key, owner) = (table.SqlName, Sql.Raw(table.Key), Sql.Raw(table.Owner.Column!));
            FormattableString some = $"({key}) IN (SELECT {key} FROM {name} WHERE {owner} = {from} LIMIT {MaxDeleted})";
            while (from != to && await table.HasAsync(database, $"{owner} = {from}", cancellationToken))
                await database.WriteAsync(sql =>
                {
                    sql.Lock(table.Name);
                    Changes.Reset(sql, table);
                    if (!table.Key.Split(", ").Contains(table.Owner.Column))
                        sql.Run($"UPDATE {name} SET {owner} = {to} WHERE {some}");
                    else
                        table.Insert(sql, sql.Query($"DELETE FROM {name} WHERE {some} RETURNING *", reader =>
                        {
                            var row = Row.Read(reader);
                            row[table.Owner.Column!] = to;
                            return row;
                        }));
                }, cancellationToken);
        }

        /// <summary>Most deletions and moves find nothing, and need not wait for the writer.</summary>
        private async Task<bool> HasAsync(Database database, FormattableString where, CancellationToken cancellationToken) =>
            await database.ReadAsync(sql => sql.Query($"SELECT 1 FROM {table.SqlName} WHERE {where} LIMIT 1", _ => 0), cancellationToken) is [_];

        /// <summary>Adds rows with the same columns. Where a key is taken, <see cref="Table.Sums"/> decides.</summary>
        public void Insert(Sql sql, IEnumerable<Row> rows)
        {
            var sums = string.Join(", ", table.Sums.Select(column => $"{column} = {table.Name}.{column} + excluded.{column}"));
            var conflict = Sql.Raw(sums is "" ? "DO NOTHING" : $"({table.Key}) DO UPDATE SET {sums}");
            var (batch, bytes, isEmpty) = (new List<Row>(), 0L, true);
            foreach (var row in rows)
            {
                batch.Add(row);
                bytes += row.Values.Sum(value => (value as string)?.Length ?? (value as byte[])?.Length ?? 0);
                if (batch.Count == MaxInserted || bytes > MaxInsertedBytes)
                    Flush();
            }
            if (batch.Count > 0)
                Flush();

            void Flush()
            {
                if (isEmpty)
                    Changes.Reset(sql, table);
                var values = batch.Select<Row, FormattableString>(row => $"({row.Values})");
                sql.Run($"INSERT INTO {table.SqlName} ({batch[0].Keys.Select(Sql.Raw)}) VALUES {values} ON CONFLICT {conflict}");
                (batch, bytes, isEmpty) = ([], 0, false);
            }
        }

        /// <summary>In the order of their keys, and ready for <c>Insert</c>. They are read as they are needed.</summary>
        public IEnumerable<Row> ReadForCopy(Sql sql, string where = "TRUE") =>
            sql.Stream($"SELECT * FROM {table.SqlName} WHERE {Sql.Raw(where)} ORDER BY {Sql.Raw(table.Key)}", reader =>
            {
                var row = Row.Read(reader);
                if (table.IsNumbered)
                    row.Remove(table.Key);
                return row;
            });
    }
}
