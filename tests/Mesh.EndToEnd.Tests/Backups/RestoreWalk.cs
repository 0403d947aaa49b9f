using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Microsoft.Data.Sqlite;

namespace Mesh.EndToEnd.Tests.Backups;

/// <summary>A home moves by backup and restore. The backup is always older than what its machine has seen.</summary>
[Trait("Suite", "Full")]
public sealed class RestoreWalk : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Running> _running = [];
    private readonly List<HttpClient> _clients = [];
    private readonly int _gateway = JoinableMesh.TwoPorts(), _door = MeshFixture.FreePort();

    private string Backup => PathOf("stick/home.backup");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var program in _running)
            await program.DisposeAsync();
        _clients.ForEach(client => client.Dispose());
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task A_machine_follows_the_newest_home_brings_its_halt_and_refuses_the_old_home()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "This walk needs Linux.");
        var old = await ServeAsync("old", _gateway, "--lan", Copy("unix", "disk/named.gguf"));
        await RunAsync("old", "pull", Copy("lexicon", "disk/words.gguf"));
        await RunAsync("old", "pull", Copy("arithmetic", "disk/sums.gguf"));
        await RunAsync("old", "remember", "Who has the cellar key?", "Kim has it.");
        var machine = await PairAsync(old);
        await RunAsync("old", "backup", Backup);

        // After the backup, the machine gets other experts, two configurations and a halt.
        await StopAsync(machine);
        machine = Join("--models", $"{Running.Model};{Copy("scripture", "own/verses.gguf")}");
        await AnswersAsync(old, "sam.code", machine);
        await VoteReachesMachineAsync(old, "3000");
        await VoteReachesMachineAsync(old, "3500");
        var halt = await old.People.HaltAsync("ada");
        await machine.SaysAsync("is halted");
        await DownAsync(old);
        Directory.Delete(PathOf("disk"), recursive: true);

        Copy("arithmetic", "stick/sums.gguf");
        Assert.Matches("Missing: .*named.gguf.*Missing: .*words.gguf.*Found .*sums.gguf", await RunAsync("first", "restore", Backup));
        var first = await ServeAsync("first", _gateway);
        await Eventually.AnswersAsync(
            async () => (await first.People.HaltsAsync()).Any(known => known.Id == halt), "the halt is back", Running.Limit);
        await first.People.ResumeAllAsync(Running.Limit);
        await AnswersAsync(first, "sam.code", machine);
        await VoteReachesMachineAsync(first, "4000");
        Assert.Contains("Kim has it.", await RunAsync("first", "remember", "list"));
        await RunAsync("first", "ledger", "verify");

        // A missing file is copied into place, and another is pulled from where it has moved.
        Copy("unix", "first/models/named.gguf");
        Assert.Contains("The mesh has words.", await RunAsync("first", "pull", Copy("lexicon", "moved/words.gguf")));
        foreach (var model in new[] { "named", "words", "sums" })
            await AnswersAsync(first, model, first.Program);

        // The same file again, while the first restored home still runs.
        await RunAsync("second", "restore", Backup);
        var port = JoinableMesh.TwoPorts();
        var second = await ServeAsync("second", port);
        await StopAsync(machine);
        machine = Join($"127.0.0.1:{port}");
        await AnswersAsync(second, "sam.code", machine);
        await machine.SaysAsync("Chat at");
        await ClientOf(_door).AskAsync("What is 2 + 2?", "sums", maxTokens: 2);
        await DownAsync(second);
        await StopAsync(machine);
        machine = Join($"127.0.0.1:{_gateway}");
        await machine.SaysAsync("is an old home");
        Assert.DoesNotContain("Connected to", machine.Said);

        // Both sides say why they are apart.
        await first.Program.SaysAsync("This home was replaced");
        await first.Program.EndsAsync(0);
        first = await ServeAsync("first", _gateway, "--Mesh:AllowReplaced=true");
        await first.Program.SaysAsync("It runs apart from the mesh");
        Assert.Matches("warning +home +This home was replaced", await DoctorAsync("first", first.Router.BaseAddress!.Port));
        await machine.SaysAsync("Chat at");
        await Eventually.HoldsAsync(async () => (await RunAsync("laptop", "ps")).Contains("is an old home"), "the laptop has met it again", Running.Limit);
        Assert.Matches("answers alone.*is an old home", await RunAsync("laptop", "ps"));
        Assert.Matches("warning +home +This machine cannot reach its mesh.*is an old home", await DoctorAsync("laptop", _door));
    }

    [SkippableFact]
    public async Task A_model_that_only_the_laptop_has_keeps_its_name_and_comes_back_to_the_home()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "This walk needs Linux.");
        var old = await ServeAsync("old", _gateway, "--lan", Copy("unix", "disk/smol.gguf"));
        await old.Program.SaysAsync("can join with");
        var machine = Join($"127.0.0.1:{_gateway}", "--name", "sam");
        await RunAsync("old", "pair", await machine.SaysAsync(Running.Digits), "--own");
        await machine.SaysAsync("replica of 'smol'");
        await RunAsync("laptop", "pull", Copy("lexicon", "own/new.gguf"));
        await Eventually.HoldsAsync(() => StoredOf("old") is var stored && stored.Contains("\"digest\":\"") && stored.Contains("\"ownName\":\"new\""),
            "the home remembers both", Running.Limit, () => StoredOf("old"));
        Assert.DoesNotContain("worker-", await RunAsync("old", "machines"));
        await RunAsync("old", "backup", Backup);
        await DownAsync(old);
        await StopAsync(machine);
        Directory.Delete(PathOf("disk"), recursive: true);

        // Without the folder nothing is fetched, so the laptop must be the one that answers.
        Assert.Contains("the mesh fetches it from there", await RunAsync("new", "restore", Backup));
        var folder = Path.Combine(PathOf("new"), "models");
        Directory.Delete(folder);
        var home = await ServeAsync("new", _gateway);
        var listed = "";
        await Eventually.HoldsAsync(async () => Regex.IsMatch(listed = await RunAsync("new", "list"), "MESH smol .* new +- +away"),
            "the names are as before", Running.Limit, () => listed);
        Assert.DoesNotMatch(@"sam(\.\w+)? +- ", listed);
        machine = Join();
        await AnswersAsync(home, "smol", machine);
        await AnswersAsync(home, "mesh", machine);
        await machine.SaysAsync("Chat at");
        await ClientOf(_door).AskAsync("Hello", "smol", maxTokens: 2);
        Assert.Contains("so sam answers", await RunAsync("new", "pull", "smol"));
        await home.Program.SaysAsync("Create it to get the file back");

        Directory.CreateDirectory(folder);
        await Eventually.HoldsAsync(async () => Regex.IsMatch(listed = await RunAsync("new", "list"), @"smol +\S+ MB +(ready|unloaded)"),
            "the home has its file", Running.Limit, () => $"{listed} {home.Program.Said}");
        Assert.Equal(File.ReadAllBytes(Copy("unix", "smol.gguf")), File.ReadAllBytes(Assert.Single(Directory.GetFiles(folder))));
        await StopAsync(machine);
        await AnswersAsync(home, "smol", home.Program);
    }

    /// <summary>The router's stored experts. It writes what it has learned a moment later.</summary>
    private string StoredOf(string home)
    {
        using var store = new SqliteConnection($"Data Source={PathOf($"{home}/dapr/state.db")};Mode=ReadOnly;Pooling=False");
        store.Open();
        using var read = new SqliteCommand("SELECT value FROM state WHERE key = 'router||experts'", store);
        return $"{read.ExecuteScalar()}";
    }

    private Task<string> DoctorAsync(string folder, int port) =>
        RunAsync(folder, "doctor", $"--Mesh:Port={port}", "--Mesh:Sidecar=embedded", "--Mesh:Gpu=off");

    private async Task<Running> PairAsync(Home home)
    {
        await home.Program.SaysAsync("can join with");
        var machine = Join($"127.0.0.1:{_gateway}", "--name", "sam", "--models", Running.Model);
        await RunAsync(home.Name, "pair", await machine.SaysAsync(Running.Digits), "--own");
        await AnswersAsync(home, "sam", machine);
        return machine;
    }

    private async Task VoteReachesMachineAsync(Home home, string limit)
    {
        var said = await RunAsync(home.Name, "propose", "rate-limit", limit, "--as", "ada", "--reason", "a test", "--json");
        var proposal = Regex.Match(said, "[0-9a-f]{64}").Value;
        await home.People.ApproveAsync(proposal, "ben", "cleo");
        await home.People.PromotedAsync(proposal, Running.Limit);
        var file = PathOf("laptop/joined/nodes/sam/configuration.json");
        await Eventually.HoldsAsync(() => File.Exists(file) && File.ReadAllText(file).Contains(proposal));
    }

    private static Task AnswersAsync(Home home, string model, Running host) => Eventually.HoldsAsync(async () =>
    {
        using var response = await home.Router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat("Hello", model, maxTokens: 2));
        return response.IsSuccessStatusCode;
    }, $"{model} answers at the {home.Name} home", Running.Limit, () => $"{host.Said}\n{home.Program.Said}");

    private async Task<Home> ServeAsync(string name, int gateway, params string[] words)
    {
        var port = MeshFixture.FreePort();
        var program = Start(name, [
            .. Running.Tool, "serve", .. words, $"--Mesh:Port={port}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={gateway}"]);
        await program.SaysAsync("Router:");
        var router = ClientOf(port);
        return new(name, program, router, await new People(router, PathOf(name)).ReadyAsync(Running.Limit));
    }

    private async Task DownAsync(Home home)
    {
        await RunAsync(home.Name, "down");
        await home.Program.EndsAsync(0);
    }

    private Running Join(params string[] words) =>
        Start("laptop", ["env", $"Mesh__Port={_door}", .. Running.Tool, "join", .. words]);

    private Running Start(string folder, string[] command)
    {
        _running.Add(new(command, PathOf(folder)));
        return _running[^1];
    }

    private ValueTask StopAsync(Running program)
    {
        _running.Remove(program);
        return program.DisposeAsync();
    }

    private HttpClient ClientOf(int port)
    {
        _clients.Add(new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Running.Limit });
        return _clients[^1];
    }

    private Task<string> RunAsync(string folder, params string[] words) =>
        Running.ToEndAsync(["sh", "-c", "echo a long passphrase | \"$@\"", "sh", .. Running.Tool, .. words], PathOf(folder));

    private string Copy(string bundled, string to)
    {
        File.Copy(Path.Combine(Checkout.Root, "models", $"{bundled}.gguf"), PathOf(to));
        return PathOf(to);
    }

    /// <summary>Its folder exists afterwards.</summary>
    private string PathOf(string name)
    {
        var path = Path.Combine(_folder.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }

    private sealed record Home(string Name, Running Program, HttpClient Router, People People);
}
