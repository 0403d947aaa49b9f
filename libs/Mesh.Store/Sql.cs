using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Data.Sqlite;

namespace Mesh.Store;

/// <summary>Runs SQL on SQLite or PostgreSQL. Each hole of the interpolated text becomes a parameter. For one thread.</summary>
/// <param name="limit">Ends the work between two commands or rows.</param>
public sealed class Sql(DbConnection connection, CancellationToken limit = default) : IDisposable
{
    private DbTransaction? _transaction;

    public bool IsSqlite => connection is SqliteConnection;

    /// <summary>Its transactions on SQLite do not wait for the writer.</summary>
    public bool OnlyReads { get; init; }

    /// <summary>Of each command. Null: the connection's.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Text that is SQL itself, such as the name of a table. Never a user's.</summary>
    public static FormattableString Raw(string text) => FormattableStringFactory.Create(text);

    /// <returns>How many rows it has changed.</returns>
    public int Run(FormattableString text)
    {
        using var command = CommandOf(text);
        return command.ExecuteNonQuery();
    }

    /// <summary>The query's only value, where NULL is 0.</summary>
    public long Number(FormattableString text) => Query(text, row => row.IsDBNull(0) ? 0 : row.GetInt64(0)).Single();

    /// <summary>The rows of several statements are one list.</summary>
    public List<T> Query<T>(FormattableString text, Func<DbDataReader, T> read) => [.. Stream(text, read)];

    /// <summary>No other command can run on this connection until the last row is read.</summary>
    public IEnumerable<T> Stream<T>(FormattableString text, Func<DbDataReader, T> read)
    {
        using var command = CommandOf(text);
        using var rows = command.ExecuteReader();
        do
        {
            for (; rows.Read(); limit.ThrowIfCancellationRequested())
                yield return read(rows);
        }
        while (rows.NextResult());
    }

    /// <summary>Within another transaction, the work is part of that.</summary>
    public void InTransaction(Action work)
    {
        if (_transaction is not null)
        {
            work();
            return;
        }
        using var transaction = _transaction = (connection as SqliteConnection)?.BeginTransaction(deferred: OnlyReads) ?? connection.BeginTransaction();
        try
        {
            work();
            transaction.Commit();
        }
        finally
        {
            _transaction = null;
        }
    }

    /// <summary>Transactions that lock one name take turns. One that is cut off loses its turn. SQLite has only one writer anyway.</summary>
    public void Lock(string name)
    {
        if (!IsSqlite)
            Run($"SET LOCAL idle_in_transaction_session_timeout = '20s'; SELECT pg_advisory_xact_lock(hashtext({name}))");
    }

    public void Dispose() => connection.Dispose();

    private DbCommand CommandOf(FormattableString text)
    {
        limit.ThrowIfCancellationRequested();
        var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (Bind(command, text), _transaction);
        command.CommandTimeout = (int?)Timeout?.TotalSeconds ?? command.CommandTimeout;
        return command;
    }

    /// <summary>A hole may also hold more SQL, or a list for <c>IN</c> or <c>VALUES</c>.</summary>
    private static string Bind(DbCommand command, object? value)
    {
        if (value is FormattableString text)
            return string.Format(null, text.Format, [.. text.GetArguments().Select(hole => Bind(command, hole))]);
        if (value is IEnumerable<object> list)
            return string.Join(", ", list.Select(item => Bind(command, item)));
        // PostgreSQL refuses a zero, and half of a character.
        if (value is string given && (given.Contains('\0') || given.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF')))
            value = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(given.Replace('\0', '\uFFFD')));
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = ($"@p{command.Parameters.Count}", value ?? DBNull.Value);
        command.Parameters.Add(parameter);
        return parameter.ParameterName;
    }
}
