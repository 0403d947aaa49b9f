using System.Data.Common;
using System.Text;

namespace Mesh.Store;

/// <summary>Runs SQL on any provider. Each hole of the interpolated text becomes a parameter. For one thread.</summary>
/// <param name="limit">Ends the work between two commands.</param>
public sealed class Sql(DbConnection connection, CancellationToken limit = default) : IDisposable
{
    private DbTransaction? _transaction;

    public void Run(FormattableString text) => Query(text, _ => 0);

    /// <summary>The query's only value, where NULL is 0.</summary>
    public long Number(FormattableString text) => Query(text, row => row.IsDBNull(0) ? 0 : row.GetInt64(0)).Single();

    public List<T> Query<T>(FormattableString text, Func<DbDataReader, T> read, CancellationToken cancellationToken = default)
    {
        limit.ThrowIfCancellationRequested();
        using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (Bind(command, text), _transaction);
        using var rows = command.ExecuteReader();
        var all = new List<T>();
        do
        {
            for (; rows.Read(); cancellationToken.ThrowIfCancellationRequested())
                all.Add(read(rows));
        }
        while (rows.NextResult());
        return all;
    }

    /// <summary>Several statements are one transaction on PostgreSQL, and their rows are one list.</summary>
    public async Task<List<T>> QueryAsync<T>(FormattableString text, Func<DbDataReader, T> read, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (Bind(command, text), _transaction);
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        var all = new List<T>();
        do
        {
            while (await rows.ReadAsync(cancellationToken))
                all.Add(read(rows));
        }
        while (await rows.NextResultAsync(cancellationToken));
        return all;
    }

    /// <summary>Within another transaction, the work is part of that.</summary>
    public void InTransaction(Action work)
    {
        if (_transaction is not null)
        {
            work();
            return;
        }
        using var transaction = _transaction = connection.BeginTransaction();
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

    public void Dispose() => connection.Dispose();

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
