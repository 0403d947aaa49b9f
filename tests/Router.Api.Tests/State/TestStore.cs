using Mesh.Features.Imports;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.State;

/// <summary>A real SQLite database that can be away. Several routers can share one.</summary>
internal sealed class TestStore : SqliteDatabase
{
    private readonly TemporaryFolder? _own;

    /// <summary>In a folder of its own.</summary>
    public TestStore() : this(new TemporaryFolder())
    {
    }

    /// <summary>In a data folder, whose files it imports.</summary>
    public TestStore(string data)
        : base(Path.Combine(data, FileName), new FolderImport(data, isShared: false, TimeProvider.System, NullLogger<FolderImport>.Instance),
            NullLogger<SqliteDatabase>.Instance) => Data = data;

    private TestStore(TemporaryFolder own) : this(own.Path) => _own = own;

    public string Data { get; }

    /// <summary>Hears of every call before it is made, and whether it writes. It may throw.</summary>
    public Action<bool>? Before { get; set; }

    public bool IsAway
    {
        set => Before = value ? _ => throw new StateStoreException("The store is away.") : null;
    }

    /// <summary>The bytes of the database and its log.</summary>
    public string Text => TextOf(Path.Combine(Data, "nodes"), "mesh.db*");

    public static string TextOf(string folder, string pattern = "*") => string.Concat(
        Directory.GetFiles(folder, pattern, SearchOption.AllDirectories).Where(path => !path.EndsWith(".lock", StringComparison.Ordinal)).Select(path =>
        {
            using var file = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return file.ReadToEnd();
        }));

    protected override Task RunAsync(Action<Sql> work, Access access, CancellationToken cancellationToken)
    {
        Before?.Invoke(access >= Access.Write);
        return base.RunAsync(work, access, cancellationToken);
    }

    protected override void Dispose(bool isDisposing)
    {
        base.Dispose(isDisposing);
        if (Directory.Exists(_own?.Path))
            _own.Dispose();
    }
}

internal static class DatabaseCalls
{
    extension(Database database)
    {
        public FormerState WithoutDapr => new(database, "local", TimeSpan.Zero, TimeProvider.System);

        public Task<long> CountAsync(string rows) => database.ReadAsync(sql => sql.Number($"SELECT COUNT(*) FROM {Sql.Raw(rows)}"), default);

        public Task<List<string>> TextsAsync(string query) => database.ReadAsync(sql => sql.Query(Sql.Raw(query), row => row.GetString(0)), default);

        public Task<List<string>> OwnersAsync(string table) => database.TextsAsync($"SELECT DISTINCT owner FROM {table}");

        public Task<int> ChangeAsync(string statement) => database.WriteAsync(sql => sql.Run(Sql.Raw(statement)), default);
    }
}
