using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>A desktop, a laptop, a phone and a second desktop on a network of their own, with the usual ports.</summary>
[Trait("Suite", "Full")]
public sealed class HouseholdWalk : IAsyncLifetime
{
    private const string Alone = "^200 alone", InMesh = "^200 mesh";

    private readonly Bridge _bridge = new("house");
    private readonly TemporaryFolder _files = new();
    private readonly List<HomeComputer> _computers = [];

    private HomeComputer Desk => _computers[0];

    private HomeComputer Laptop => _computers[1];

    private HomeComputer Spare => _computers[2];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var computer in _computers)
            await computer.DisposeAsync();
        await _bridge.DisposeAsync();
        _files.Dispose();
    }

    [SkippableFact]
    public async Task A_laptop_that_joins_is_never_worse_off_than_alone()
    {
        Skip.If(HomeNetwork.Missing is not null, HomeNetwork.Missing);
        foreach (var (index, name) in ((string[])["desk", "laptop", "spare"]).Index())
            _computers.Add(new(await _bridge.AddAsync(name, $"192.0.2.{index + 1}")));
        var home = Desk.Start("serve", Copy("code", "coder"), "--lan", "--host", "0.0.0.0");
        await home.SaysAsync("can join with");

        var laptop = await JoinWithOwnMeshAsync();
        await FollowPullsAsync(laptop);
        await AskAsPhoneAsync(await home.SaysAsync(@"#key=(\S+)"));
        await JoinUsersAsync();
        await LoseHomeInAnswerAsync(laptop);
        await Desk.RunAsync("backup", Path.Combine(_files.Path, "home.backup"));
        await home.DisposeAsync();
        await StartAloneAsync(laptop);
        await MoveHomeAsync();
        await PullUnderVotesAsync();
        await LeaveAsync();
    }

    private async Task<Running> JoinWithOwnMeshAsync()
    {
        var laptop = Laptop.Start("serve", Copy("lexicon", "words-1.5b"));
        await laptop.SaysAsync("The mesh is up");
        await Laptop.RunAsync("pull", Copy("scripture", "verses"));
        var join = Laptop.Start("join", "--name", "sam");
        await Desk.RunAsync("pair", await join.SaysAsync(Running.Digits), "--own");
        Assert.Contains("Chat at http://127.0.0.1:8080", await join.EndsAsync(0));
        Assert.StartsWith("200", await Laptop.ChatAsync("words-1.5b"));
        await Desk.ListsAsync("\"id\":\"words-1.5b\"");
        await Desk.AnswersAsync("verses", InMesh);
        await Laptop.ListsAsync($"{InMesh}(?=.*\"coder\")(?=.*\"verses\")(?=.*\"words-1.5b\")");
        return laptop;
    }

    private async Task FollowPullsAsync(Running laptop)
    {
        await laptop.SaysAsync("replica of 'coder'");
        await Desk.RunAsync("pull", Copy("arithmetic", "sums"));
        await laptop.SaysAsync("replica of 'sums'");
        await Desk.RunAsync("rm", "coder");
        await Desk.ListsAsync($"{InMesh}(?!.*coder)");
        await Eventually.HoldsAsync(() => Directory.GetFiles(Path.Combine(Laptop.Data, "joined", "fetched"), "*.gguf").Length == 1);
        await Laptop.RunAsync("rm", "verses");
        await Desk.ListsAsync($"{InMesh}(?!.*verses)");
        Assert.Contains("only has a copy", await Laptop.RunAsync(1, "rm", "sums"));
    }

    private async Task AskAsPhoneAsync(string key)
    {
        const string Chat = "http://192.0.2.1:8080/v1/chat/completions";
        await using var phone = new HomeComputer(await _bridge.AddAsync("phone", "192.0.2.9"));
        Assert.StartsWith("401", await phone.ChatAsync("sums", Chat));
        phone.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        Assert.Contains("= 42", await phone.ChatAsync("sums", Chat));
    }

    private async Task JoinUsersAsync()
    {
        await Desk.RunAsync("remember", "Who is on call?", "Ida is on call.");
        using var stored = await Laptop.Http.PostAsJsonAsync("/v1/responses", new { model = "sums", input = "What is 17 + 25?", max_output_tokens = 16 });
        var id = (string)(await stored.Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
        Assert.DoesNotContain("Ida", await Laptop.RunAsync("remember", "list"));
        await Desk.RunAsync("users", "join", "sam", "local", "--yes");
        Assert.Contains("Ida", await Laptop.RunAsync("remember", "list"));
        var export = Path.Combine(_files.Path, "local.json");
        await Desk.RunAsync("users", "export", "local", export);
        Assert.Equal(id, (string?)JsonNode.Parse(await File.ReadAllTextAsync(export))!["responses"]![0]!["response"]!["id"]);
    }

    /// <summary>The line is slow, so the answer is far from its end when the desktop's address goes.</summary>
    private async Task LoseHomeInAnswerAsync(Running laptop)
    {
        const int Tokens = 300;
        await Laptop.AnswersAsync("sums", InMesh);
        await _bridge.ShapeAsync("desk", "tbf rate 200kbit burst 4kb latency 100ms");
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/completions")
        {
            Content = JsonContent.Create(new { model = "sums", prompt = "17+25=", max_tokens = Tokens, ignore_eos = true, logprobs = 5, stream = true }),
        };
        using var response = await Laptop.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        var first = await reader.ReadLineAsync();
        await _bridge.MoveAsync("desk", "198.51.100.1");
        var events = $"{first}\n{await reader.ReadToEndAsync().WaitAsync(Running.Limit)}".Split('\n').Where(line => line.StartsWith('d')).ToArray();
        Assert.Equal("data: [DONE]", events[^1]);
        var chunks = Array.ConvertAll(events[..^1], line => JsonNode.Parse(line["data: ".Length..])!);
        Assert.Single(chunks.DistinctBy(chunk => (string?)chunk["id"]));
        Assert.Equal(Tokens, chunks.Sum(chunk => chunk["choices"]![0]!["logprobs"]?["tokens"]?.AsArray().Count));
        await laptop.SaysAsync("answers alone");

        await _bridge.ShapeAsync("desk", "pfifo");
        await _bridge.MoveAsync("desk", "192.0.2.1");
        await Laptop.AnswersAsync("sums", InMesh);
        await Desk.PrintsAsync($"^(?!.*client left).*for {Tokens} tokens.*'sam' took over 1 answer after", "why", (string)chunks[0]["id"]!);
    }

    private async Task StartAloneAsync(Running laptop)
    {
        await Laptop.RunAsync("down");
        await laptop.EndsAsync(0);
        Assert.Contains("42", await Laptop.RunAsync("run", "sums", "What is 17 + 25?", "--temperature", "0"));
        await Laptop.RunAsync("run", Copy("unix", "shell"), "What does ls do?");
        Assert.Matches("answers alone.*sums.*words-1.5b.*shell", await Laptop.RunAsync("list"));
        Assert.Contains("It has: sums", await Laptop.RunAsync(3, "run", "coder", "Hello"));

        // It is still open, and gets what the laptop has pulled meanwhile.
        await using var home = Desk.Start("serve", Path.Combine(_files.Path, "coder.gguf"));
        await Desk.AnswersAsync("shell", InMesh);
    }

    private async Task MoveHomeAsync()
    {
        await Spare.RunAsync("restore", Path.Combine(_files.Path, "home.backup"));
        await using (Spare.Start("serve"))
        {
            await Spare.AnswersAsync("shell", InMesh);
            await Laptop.AnswersAsync("sums", InMesh);
            Assert.Contains("Ida", await Laptop.RunAsync("remember", "list"));
        }
        await using var old = Desk.Start("serve", Path.Combine(_files.Path, "coder.gguf"));
        await old.SaysAsync("can join with");
        Assert.Matches(Alone, await Laptop.ChatAsync("sums"));
    }

    private async Task PullUnderVotesAsync()
    {
        Spare.Start("serve");
        await Spare.AnswersAsync("shell", InMesh);
        var policy = Path.Combine(_files.Path, "policy.json");
        await File.WriteAllTextAsync(policy, """{"governed_registration": true}""");
        await Spare.DecideAsync("policy", policy);
        await Laptop.RunAsync("pull", Copy("generalist", "private"));
        await Laptop.AnswersAsync("private", InMesh);
        await Laptop.ListsAsync($"{InMesh}(?=.*\"sums\")(?=.*\"private\")");
        Assert.Contains("private", await Laptop.RunAsync("list"));
        Assert.DoesNotContain("private", await Spare.AskAsync("/governance/machines"));
    }

    private async Task LeaveAsync()
    {
        Assert.Contains("keeps 4 models", await Laptop.RunAsync("leave"));
        await Spare.ListsAsync($"{InMesh}(?!.*shell)");
        Assert.Contains("42", await Laptop.RunAsync("run", "sums", "What is 17 + 25?", "--temperature", "0"));
        await Laptop.ListsAsync($"{InMesh}(?=.*private)(?=.*words-1.5b)(?!.*verses)");
    }

    /// <summary>With one byte more, so that it is no replica of the bundled model.</summary>
    private string Copy(string model, string name)
    {
        var path = Path.Combine(_files.Path, $"{name}.gguf");
        File.WriteAllBytes(path, [.. File.ReadAllBytes(Path.Combine(Checkout.Root, "models", $"{model}.gguf")), 0]);
        return path;
    }
}
