using System.Data.Common;

namespace Router.Api.Features.Requests.Storage;

/// <summary>Runs SQL on any provider. Each hole of the interpolated text becomes a parameter. For one thread.</summary>
internal sealed class Sql(DbConnection connection) : IDisposable
{
    private DbTransaction? _transaction;

    public void Run(FormattableString text) => Query(text, _ => 0);

    /// <summary>The query's only value, where NULL is 0.</summary>
    public long Number(FormattableString text) => Query(text, row => row.IsDBNull(0) ? 0 : row.GetInt64(0)).Single();

    public List<T> Query<T>(FormattableString text, Func<DbDataReader, T> read, CancellationToken cancellationToken = default)
    {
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

    public void InTransaction(Action work)
    {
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

    /// <summary>A hole may also hold more SQL, or a list for <c>IN</c>.</summary>
    private static string Bind(DbCommand command, object? value)
    {
        if (value is FormattableString text)
            return string.Format(null, text.Format, [.. text.GetArguments().Select(hole => Bind(command, hole))]);
        if (value is IEnumerable<string> list)
            return string.Join(", ", list.Select(item => Bind(command, item)));
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = ($"@p{command.Parameters.Count}", value ?? DBNull.Value);
        command.Parameters.Add(parameter);
        return parameter.ParameterName;
    }
}
