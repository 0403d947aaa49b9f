using Dapr.Conformance.Tests.Apps;
using Dapr.Conformance.Tests.Hosting;
using Dapr.Conformance.Tests.Workflows.Hosting;
using Dapr.Sidecar.Errors;
using Dapr.Sidecar.Hosting;
using Dapr.Sidecar.Storage;
using Dapr.Sidecar.Workflows.Storage;
using Grpc.Core;
using Mesh.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dapr.Conformance.Tests.Embedded;

public sealed class DatabaseTests
{
    [Fact]
    public async Task Writes_are_committed_in_the_order_in_which_they_were_given()
    {
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["order.db"]);
        await database.WriteAsync(c => c.Execute("CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT, writer INTEGER, n INTEGER)"));
        var told = new List<long>(); // one at a time: needs no lock
        await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(() => Task.WhenAll(Enumerable.Range(0, 500).Select(n =>
            database.WriteAsync(c => c.Query("INSERT INTO notes (writer, n) VALUES ($0, $1) RETURNING id", r => r.GetInt64(0), writer, n)[0], told.Add, default))))));
        Assert.Equal(Enumerable.Range(1, 2000).Select(n => (long)n), told);
        for (var writer = 0; writer < 4; writer++)
            Assert.Equal(Enumerable.Range(0, 500), database.Read(c => c.Query("SELECT n FROM notes WHERE writer = $0 ORDER BY id", r => r.GetInt32(0), writer)));
    }

    [Fact]
    public async Task A_write_that_throws_takes_only_itself_back()
    {
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["faults.db"]);
        await database.WriteAsync(c => c.Execute("CREATE TABLE notes (n INTEGER)"));
        var writes = Enumerable.Range(0, 200).Select(n => Task.Run(() => database.WriteAsync(c =>
        {
            c.Execute("INSERT INTO notes VALUES ($0)", n);
            if (n % 10 == 0)
                throw new FormatException("as asked");
        }))).ToArray();
        for (var n = 0; n < writes.Length; n++)
            if (n % 10 == 0)
                await Assert.ThrowsAsync<FormatException>(() => writes[n]);
            else
                await writes[n];
        Assert.Equal(Enumerable.Range(0, 200).Where(n => n % 10 != 0), database.Read(c => c.Query("SELECT n FROM notes ORDER BY n", r => r.GetInt32(0))));
    }

    [Fact]
    public async Task What_was_written_reaches_the_file_itself_while_its_writer_goes_on()
    {
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["log.db"]);
        await database.WriteAsync(c => c.Execute("CREATE TABLE blobs (b BLOB)"));
        await Eventually.AnswersAsync(async () =>
        {
            await database.WriteAsync(c => c.Execute("INSERT INTO blobs VALUES ($0)", new byte[100_000]));
            return new FileInfo(folder["log.db"]).Length > 200_000;
        }, "the log is moved into the file");
    }

    [Fact]
    public async Task Each_commit_is_synced_past_the_cache_of_the_drive()
    {
        const int Full = 2;
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["state.db"]);
        Assert.Equal([(Full, true)], await database.WriteAsync(c =>
            c.Query("SELECT * FROM pragma_synchronous, pragma_fullfsync", r => (r.GetInt32(0), r.GetBoolean(1)))));
    }

    [Fact]
    public async Task A_deleted_value_leaves_the_files_also_those_of_a_killed_process()
    {
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["state.db"]);
        await database.WriteAsync(c => c.Execute("CREATE TABLE notes (text)"));
        // Like a backup, a reader holds the log until it is done. It must not hold up the writes.
        database.Read(backup =>
        {
            backup.Execute("BEGIN; SELECT * FROM notes");
            database.WriteAsync(c => c.Execute("INSERT INTO notes VALUES ('PLUM-4711')")).GetAwaiter().GetResult();
            database.WriteAsync(c => c.Execute("DELETE FROM notes")).GetAwaiter().GetResult();
            foreach (var ending in new[] { "", "-wal" })
                File.WriteAllBytes(folder["killed.db" + ending], BytesOf(folder["state.db" + ending]));
            return backup.Execute("COMMIT");
        });
        Assert.True(Holds("killed.db"));

        await using var restarted = Database.OpenFile(folder["killed.db"]);

        await Eventually.AnswersAsync(() => Task.FromResult(!Holds("state.db") && !Holds("killed.db")), "the value is gone");

        bool Holds(string name) => new[] { "-wal", "" }.Any(ending => BytesOf(folder[name + ending]).AsSpan().IndexOf("PLUM-4711"u8) >= 0);
    }

    [Fact]
    public async Task On_a_full_disk_reads_work_and_each_write_names_the_cause_until_there_is_room()
    {
        using var folder = new TempFolder();
        await using var database = Database.OpenFile(folder["full.db"]);
        await database.WriteAsync(c => c.Execute("CREATE TABLE notes (n, b); INSERT INTO notes VALUES (0, NULL)"));

        foreach (var write in Enumerable.Range(1, 50).Select(n => database.WriteAsync(c => Insert(c, n, hasRoom: false))).ToArray())
            await Assert.ThrowsAsync<DiskFullException>(() => write);
        var told = await Assert.ThrowsAsync<RpcException>(() => new GrpcErrors().UnaryServerHandler<string, string>(
            "", null!, (_, _) => database.WriteAsync(c => $"{Insert(c, 1, hasRoom: false)}")));

        Assert.Contains("disk is full", told.Status.Detail);
        Assert.Equal([0], Notes(database));
        await database.WriteAsync(c => Insert(c, 7, hasRoom: true));
        Assert.Equal([0, 7], Notes(database));
    }

    [Fact]
    public async Task Workflows_wait_for_room_in_their_order_and_do_not_stop_the_sidecar()
    {
        using var folder = new TempFolder();
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var options = SidecarOptions.Parse(["--state-dir", folder["dapr"], "--app-id", "app"], Assert.Fail);
        await using var store = new WorkflowStore(options, lifetime, NullLogger<WorkflowStore>.Instance);
        await store.CommitAsync(c => c.Execute("CREATE TABLE notes (n, b)"));
        var room = new TaskCompletionSource();

        Task[] commits = [.. Enumerable.Range(0, 3).Select(n => store.CommitAsync(c => Insert(c, n, n > 0 || room.Task.IsCompleted)))];
        await Eventually.AnswersAsync(() => Task.FromResult(Record.Exception(store.CheckRoom) is DiskFullException), "changes are refused");
        room.SetResult();
        await Task.WhenAll(commits);

        store.CheckRoom();
        Assert.Equal([0, 1, 2], store.Read(c => c.Query("SELECT n FROM notes ORDER BY rowid", r => r.GetInt32(0))));
        Assert.False(lifetime.ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task A_reminder_goes_on_ticking_on_a_full_disk()
    {
        using var folder = new TempFolder();
        var spec = new SidecarSpec(new AppSpec("alpha", Ports.Free(1)[0])).Apps[0];
        await using var app = await TestApp.StartAsync(spec, withActors: true);
        await using var sidecar = SidecarHost.Build(new(
            [new() { AppId = spec.Id, AppPort = spec.Port, HttpPort = spec.HttpPort, GrpcPort = spec.GrpcPort }],
            [Path.Combine(Mesh.Testing.Checkout.Root, "components", "local")], folder["dapr"])
        { BaseDirectory = folder["dapr"] }, null);
        await sidecar.StartAsync();
        await sidecar.Services.GetRequiredService<Database>().WriteAsync(c => c.Execute("""
            CREATE TABLE ballast (b); CREATE TRIGGER fill AFTER UPDATE ON reminders BEGIN INSERT INTO ballast VALUES (zeroblob(100000)); END;
            PRAGMA max_page_count=1
            """));
        using var http = new RawClient($"http://127.0.0.1:{spec.HttpPort}");
        await Eventually.AnswersAsync(async () => (await http.PostAsync("/v1.0/actors/Probe/a/method/Get")).Status == 200, "actors answer");

        Assert.Equal(204, (await http.PutAsync("/v1.0/actors/Probe/a/reminders/again", """{"period":"1s","data":"aGk="}""")).Status);

        await app.Journal.WaitAsync("Probe/a reminder again", 2);
    }

    /// <summary>SQLite reports its limit of pages as it does a full disk.</summary>
    private static int Insert(SqliteConnection connection, int n, bool hasRoom)
    {
        connection.Execute($"PRAGMA max_page_count={(hasRoom ? 100_000 : 1)}");
        return connection.Execute("INSERT INTO notes VALUES ($0, zeroblob(100000))", n);
    }

    private static List<int> Notes(Database database) => database.Read(c => c.Query("SELECT n FROM notes ORDER BY rowid", r => r.GetInt32(0)));

    private static byte[] BytesOf(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }
}
