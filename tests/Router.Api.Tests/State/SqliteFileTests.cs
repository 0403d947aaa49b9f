using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.State;

public sealed class SqliteFileTests
{
    [Fact]
    public async Task A_write_that_returns_rows_waits_for_a_reader()
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "marks.db");
        var tables = new SqlTables("marks.db", "marks", "CREATE TABLE marks (n INTEGER); INSERT INTO marks VALUES (1)");
        using var file = new SqliteFile(path, tables, NullLogger<SqliteFile>.Instance);

        var writes = await file.RunAsync(reader => reader.Query($"SELECT n FROM marks", _ =>
        {
            var write = file.RunAsync(sql => sql.Number($"UPDATE marks SET n = 2 RETURNING n"), default);
            Eventually.HoldsAsync(() => write.IsCompleted || File.Exists($"{path}-journal")).GetAwaiter().GetResult();
            return write;
        }), default);

        Assert.Equal(2, await writes.Single());
    }
}
