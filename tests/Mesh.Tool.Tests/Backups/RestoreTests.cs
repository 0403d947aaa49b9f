using System.IO.Compression;
using System.Text.Json;
using Mesh.Governance.Http.Certificates;
using Mesh.Hosting.Backups;
using Mesh.Hosting.Starting;
using Mesh.Joining.Computers;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Mesh.Tool.Backups;
using Mesh.Tool.Tests.Governance;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Tool.Tests.Backups;

public sealed class RestoreTests(RestoreTests.Saved saved) : IClassFixture<RestoreTests.Saved>, IDisposable
{
    private const string Secret = "caf\u00e9 by the harbour";
    private readonly TemporaryFolder _folder = new();

    private string Data => Path.Combine(_folder.Path, "new");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Keys_ratings_and_settings_come_back_without_caches_or_old_certificates()
    {
        var ran = await RestoreAsync("cafe\u0301 by the harbour");
        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        Assert.All(Saved.Kept, name => Assert.Equal(name, File.ReadAllText(Path.Combine(Data, name))));
        Assert.All(Saved.LeftOut.Append("backup.tmp"), name => Assert.False(Path.Exists(Path.Combine(Data, name)), name));
        Assert.Equal("keys", File.ReadAllText(Start()["Mesh:ApiKeysFile"]!));
        Assert.Equal("mine", Start("--Mesh:Models=mine")["Mesh:Models"]);
        Assert.Contains("Mesh__SelfPrompt__ApiKey", ran.Output);
        Assert.Contains("mesh mcp list NAME", ran.Output);
        Assert.Equal(Saved.Number + 1, HomeNumber.Read(Path.Combine(Data, "governance", HomeNumber.FileName)).Value);
        if (!OperatingSystem.IsWindows())
            foreach (var file in new[] { saved.Backup, Path.Combine(Data, Saved.Kept[0]) })
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public async Task Usage_comes_back_without_a_batch_that_was_half_written()
    {
        await RestoreAsync(Secret);
        using var usage = new SqliteConnection($"Data Source={Path.Combine(Data, "nodes", "usage.db")};Pooling=false");
        usage.Open();
        using var read = new SqliteCommand("SELECT prompt FROM usage_counters", usage);
        Assert.Equal(7L, read.ExecuteScalar());
    }

    [Fact]
    public async Task Chats_come_back_without_a_change_that_was_half_written()
    {
        await RestoreAsync(Secret);
        using var chats = new SqliteConnection($"Data Source={Path.Combine(Data, "nodes", "chats.db")};Pooling=false");
        chats.Open();
        using var read = new SqliteCommand("SELECT title FROM chats", chats);
        Assert.Equal("Pancakes", read.ExecuteScalar());
    }

    [Fact]
    public async Task The_database_of_a_running_router_comes_back_as_one_file()
    {
        await RestoreAsync(Secret);
        Assert.Contains("In the yard", File.ReadAllText(Assert.Single(Directory.GetFiles(Path.Combine(Data, "nodes"), "mesh.db*"))));
    }

    [Fact]
    public void A_backup_has_no_waiting_call_and_no_result_but_the_requests_that_ran_a_tool()
    {
        using var zip = OpenBackup();
        var copy = Path.Combine(_folder.Path, "calls.db");
        zip.GetEntry(Saved.Calls)!.ExtractToFile(copy);
        Assert.Equal("request", CallsIn(copy));
        Assert.DoesNotContain("Paid", File.ReadAllText(copy));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task No_call_waits_after_the_restore_of_a_backup_that_has_the_whole_file_of_calls(bool isTorn)
    {
        var (file, plain) = (Path.Combine(_folder.Path, "released.backup"), new MemoryStream());
        using (var zip = OpenBackup(plain))
        {
            zip.GetEntry(Saved.Calls)!.Delete();
            BackupArchive.Add(zip, Saved.Calls, isTorn ? Put(_folder.Path, "torn", "half of a database") : Path.Combine(saved.Data, Saved.Calls));
        }
        using (var cipher = new BackupCipher(BackupCipher.NewHeader(), Secret))
        using (var output = File.Create(file))
            cipher.Encrypt(new MemoryStream(plain.ToArray()), output, default);

        var ran = await new CommandLine("", Data) { Variables = { [Passphrase.Variable] = Secret } }.RunAsync("restore", file);

        Assert.True(ran.Code == ExitCode.Ok, ran.Error);
        var calls = Path.Combine(Data, Saved.Calls);
        Assert.Equal(isTorn ? null : "request", File.Exists(calls) ? CallsIn(calls) : null);
    }

    [Fact]
    public async Task A_laptop_that_has_left_becomes_the_home_with_the_copies_that_it_had_fetched()
    {
        var copy = Put(Data, "joined/fetched/0123.gguf", "pulled.gguf");
        Put(Data, "joined/fetched/catalogue.json", """{"experts":[{"name":"pulled","path":"0123.gguf"}]}""");
        var laptop = new JoinedComputer(Data);
        Assert.Equal(1, laptop.KeepModelsOf(laptop.Folder));

        Assert.Contains($"Found {copy}.", (await RestoreAsync(Secret)).Output);
        Assert.False(File.Exists(OwnModels.ReturnedIn(Data)));
    }

    [Fact]
    public async Task Models_are_found_by_their_content_and_a_missing_one_gets_a_place()
    {
        var (pulled, adapter) = (Put(_folder.Path, "deep/pulled.gguf", "pulled.gguf"), Put(_folder.Path, "verse.gguf", "verse.gguf"));
        Put(_folder.Path, "base.gguf", "BASE.gguf");
        var ran = await RestoreAsync(Secret, "--models", _folder.Path);
        var place = Path.Combine(Data, "models", "base.gguf");
        Assert.Contains($"Copy it to {place}.", ran.Output);
        Assert.True(Directory.Exists(Path.GetDirectoryName(place)));
        Assert.Equal(pulled, Assert.Single(StateFile.ReadExperts(Path.Combine(Data, "dapr", "state.db")).Specs).ModelPath);
        Assert.True(new AllowedFiles(Data).Has(pulled));
        var named = ModelCatalog.ReadAll(Start()["Mesh:Models"]!, Data).Experts;
        Assert.Equal(["poet", "base"], named.Take(2).Select(spec => spec.Id.Value));
        Assert.Equal((place, adapter, "chat.jinja"), (named[0].ModelPath, named[0].Adapters[0].Path, named[0].ChatTemplate));
        Assert.Equal("keys", File.ReadAllText(ServerAddress.Parse(named[2].ModelPath).KeyFile!));
    }

    [Fact]
    public void A_path_of_another_system_is_found_below_the_same_root()
    {
        const string Old = @"C:\Users\ann\.mesh\models\big\a.gguf";
        var here = Put(Data, "models/big/a.gguf", "weights");
        var manifest = new Manifest(default, [], [], [], new() { [Old] = ModelFinder.FingerprintsOf([here])[here] }, [@"C:\Users\ann\.mesh"]);
        Assert.Equal(here, new ModelFinder(manifest, Data, Data, [], _ => null).Locate(Old));
    }

    [Fact]
    public async Task A_wrong_passphrase_changes_nothing()
    {
        Assert.Equal(ExitCode.Unverified, (await RestoreAsync("another")).Code);
        Assert.False(Path.Exists(Data));
    }

    [Theory, InlineData("governance/genesis.json", "already holds a mesh"), InlineData("joined/governance/genesis.json", "mesh leave")]
    [InlineData(DataLock.FileName, "mesh down")]
    public async Task A_folder_in_use_is_refused(string name, string advice)
    {
        var file = Put(Data, name, "mine");
        using var held = FileLock.TryTake(file);
        var ran = await RestoreAsync(Secret);
        Assert.Equal(ExitCode.Refused, ran.Code);
        Assert.Contains(advice, ran.Error);
        Assert.Equal([file], Directory.GetFiles(Data, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_restore_that_died_before_its_commit_is_discarded_and_one_that_died_after_it_is_finished()
    {
        Put(Data, "backup.tmp/mesh/nodes/half", "");
        await RestoreAsync(Secret);
        Assert.False(File.Exists(Path.Combine(Data, "nodes", "half")));
        var ready = Directory.CreateDirectory(Path.Combine(Data, RestoredFolder.Ready)).FullName;
        foreach (var name in new[] { "governance", "feedback.jsonl", RestoredFolder.Name })
            Directory.Move(Path.Combine(Data, name), Path.Combine(ready, name));
        Assert.NotNull(Start()["Mesh:ApiKeysFile"]);
        Assert.All(Saved.Kept, name => Assert.True(File.Exists(Path.Combine(Data, name)), name));
    }

    [Fact]
    public async Task A_backup_replaces_no_file_and_needs_the_same_passphrase_twice()
    {
        var cli = new CommandLine("", saved.Data);
        Assert.Contains("exists already", (await cli.RunAsync([Secret, Secret], ["backup", saved.Backup])).Error);
        Assert.Contains("differ", (await cli.RunAsync([Secret, "another"], ["backup", Data])).Error);
        Assert.False(Path.Exists(Data));
    }

    private Task<Ran> RestoreAsync(string passphrase, params string[] options) =>
        new CommandLine("", Data) { Variables = { [Passphrase.Variable] = passphrase } }.RunAsync(["restore", saved.Backup, .. options]);

    private ZipArchive OpenBackup(MemoryStream? plain = null)
    {
        using var input = File.OpenRead(saved.Backup);
        using var cipher = new BackupCipher(BackupCipher.ReadHeader(input), Secret);
        cipher.Decrypt(input, plain ??= new(), default);
        return new(plain, ZipArchiveMode.Update);
    }

    private static object? CallsIn(string file)
    {
        using var calls = new SqliteConnection($"Data Source={file};Pooling=false");
        calls.Open();
        using var read = new SqliteCommand("SELECT group_concat(id) FROM tool_calls", calls);
        return read.ExecuteScalar();
    }

    private IConfigurationRoot Start(params string[] words)
    {
        var configuration = new ConfigurationBuilder().AddCommandLine([$"--Mesh:Data={Data}", .. words]).Build();
        RestoredFolder.Apply(configuration, _folder.Path, TextWriter.Null);
        return configuration;
    }

    private static string Put(string folder, string name, string text)
    {
        var path = Path.GetFullPath(name, folder);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>A backup that was taken in the middle of a transaction. The disk with its models and keys is lost since.</summary>
    public sealed class Saved : IAsyncLifetime
    {
        /// <summary>Of a restore under a clock that was far ahead.</summary>
        public const long Number = 1L << 60;

        public const string Calls = "nodes/calls.db";

        internal static readonly string[] Kept = ["governance/members/ada.key", "governance/lan-on", "nodes/a/halt.json", "feedback.jsonl", "mcp.json"];
        internal static readonly string[] LeftOut = ["nodes/a/tls.pem", "joined/joined.json", "models/a.gguf", "anchors/a", "mesh.log",
            "answers/answers.db", "requests/router/requests.db", "sign-ins/sessions/a"];
        private readonly TemporaryFolder _folder = new();

        public string Data => Path.Combine(_folder.Path, "old");

        public string Backup => Path.Combine(_folder.Path, "home.backup");

        public async Task InitializeAsync()
        {
            var disk = Path.Combine(_folder.Path, "disk");
            foreach (var name in Kept.Concat(LeftOut).Append("dapr/format"))
                Put(Data, name, name);
            Put(Data, $"governance/{HomeNumber.FileName}", $"{Number}");
            Put(disk, "verse.gguf", "verse.gguf");
            Put(disk, "chat.jinja", "chat.jinja");
            var keys = Put(disk, "keys", "keys");
            var catalogue = Put(disk, "list.json", """
                { "Experts": [{ "name": "poet", "path": "base.gguf", "adapters": [{ "path": "verse.gguf" }], "chat_template": "chat.jinja" },] }
                """);
            LastStart.Write(Data, new ConfigurationBuilder().AddCommandLine([
                $"--Mesh:Models={catalogue};{Put(disk, "base.gguf", "base.gguf")};server:https://server.example?key_file={keys}",
                $"--Mesh:ApiKeysFile={keys}", "--Mesh:SelfPrompt:ApiKey=secret"]).Build());
            Assert.Empty(LastStart.Read(Data)!["Mesh:SelfPrompt:ApiKey"]);

            using var store = new SqliteConnection($"Data Source={Path.Combine(Data, "dapr", "state.db")};Pooling=false");
            store.Open();
            using var write = new SqliteCommand("""
                PRAGMA journal_mode=WAL; CREATE TABLE state (key, value, is_binary); INSERT INTO state VALUES ('router||experts', $experts, 0);
                BEGIN; DELETE FROM state;
                """, store);
            var experts = new StoredExperts().With(ModelCatalog.FromFile(Put(disk, "pulled.gguf", "pulled.gguf")));
            write.Parameters.AddWithValue("$experts", JsonSerializer.Serialize(experts, JsonSerializerOptions.Web));
            write.ExecuteNonQuery();
            using var usage = new SqliteConnection($"Data Source={Path.Combine(Data, "nodes", "usage.db")};Pooling=false");
            usage.Open();
            using var count = new SqliteCommand(
                "CREATE TABLE usage_counters (prompt); INSERT INTO usage_counters VALUES (7); BEGIN; UPDATE usage_counters SET prompt = 8", usage);
            count.ExecuteNonQuery();
            using var chats = new SqliteConnection($"Data Source={Path.Combine(Data, "nodes", "chats.db")};Pooling=false");
            chats.Open();
            using var rename = new SqliteCommand("CREATE TABLE chats (title); INSERT INTO chats VALUES ('Pancakes'); BEGIN; UPDATE chats SET title = ''", chats);
            rename.ExecuteNonQuery();
            using var calls = new SqliteConnection($"Data Source={Path.Combine(Data, Calls)};Pooling=false");
            calls.Open();
            using var wait = new SqliteCommand("""
                CREATE TABLE tool_calls (owner, id, digest, began, failed, output, expires); INSERT INTO tool_calls VALUES
                ('ann', 'waiting', 'a', NULL, FALSE, NULL, 1), ('ann', 'done', 'b', 1, FALSE, 'Paid', 1), ('ann', 'request', '', NULL, FALSE, NULL, 1)
                """, calls);
            wait.ExecuteNonQuery();
            using var router = new Store.SqliteDatabase(
                Path.Combine(Data, Store.SqliteDatabase.FileName), null, NullLogger<Store.SqliteDatabase>.Instance);
            await router.WriteAsync(sql => sql.Run($"INSERT INTO memories VALUES ('m', 'ann', 'In the yard')"), default);
            var ran = await new CommandLine("", Data).RunAsync([Secret, Secret], ["backup", Backup]);
            Assert.True(ran.Code == ExitCode.Ok, ran.Error);
            Assert.DoesNotContain("harbour", ran.Error + ran.Output);
            Directory.Delete(disk, recursive: true);
        }

        public Task DisposeAsync()
        {
            _folder.Dispose();
            return Task.CompletedTask;
        }
    }
}
