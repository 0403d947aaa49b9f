using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>Today's <c>mesh serve</c> and <c>mesh join</c> on the data folders that those of the release of format 10 have just written.</summary>
[Trait("Suite", "Full")]
public sealed class ServedFolderTests : IAsyncLifetime
{
    private const string Split = "halves", Shared = "Which port does billing use?", Private = "Who has the cellar key?";
    private static readonly string[] Bundled = ["lexicon", "unix"], Pulled = [.. Bundled.Select(name => $"hf:ada/{name}-GGUF:Q8_0")];
    private static readonly string[] Released = ReleaseBuild.OfFormat10.Command;

    private readonly TemporaryFolder _folder = new();
    private readonly int _gateway = JoinableMesh.TwoPorts();
    private readonly HttpClient _router = new() { BaseAddress = new($"http://127.0.0.1:{MeshFixture.FreePort()}"), Timeout = Running.Limit };
    private StandInHub _hub = null!;
    private string _experts = "";

    private string Data => Path.Combine(_folder.Path, "mesh");

    private string Laptop => Path.Combine(_folder.Path, "laptop");

    public async Task InitializeAsync() => _hub = await StandInHub.StartAsync();

    public async Task DisposeAsync()
    {
        _router.Dispose();
        await _hub.DisposeAsync();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task Pulled_models_memories_a_paired_machine_and_a_split_are_there_and_it_goes_on()
    {
        var missing = await ReleaseBuild.OfFormat10.EnsureAsync();
        Skip.If(missing is not null, missing);
        var before = await WriteAsync();
        var downloads = _hub.Store.Requests.Count;

        await using var mesh = await ServeAsync(Running.Tool);
        foreach (var (path, released) in before.Pages)
            ReleasedAnswers.Holds(ReleasedAnswers.ArrayOf(released), ReleasedAnswers.ArrayOf(await _router.GetStringAsync(path)), path);
        Assert.Equal(before.Answers, await AskPulledAsync());
        Assert.Equal(downloads, _hub.Store.Requests.Count);
        Assert.Single((await new People(_router, Data).ConfigurationAsync()).SharedMemories!);
        Assert.Equal((before.SharedMemory, before.PrivateMemory), (await MemoryForAsync(Shared), await MemoryForAsync(Private)));

        // People upgrade the mesh first, and its machines later. Neither pairs again.
        foreach (var program in new[] { Released, Running.Tool })
        {
            await using var machine = Start(program, Laptop, "join");
            await machine.SaysAsync("Connected to");
            await SplitAnswersAsync(machine);
        }

        await RunAsync(Running.Tool, "remember", "delete", before.PrivateMemory);
        Assert.Null(await MemoryForAsync(Private));
        await RunAsync(Running.Tool, "rm", Pulled[1]);
        Assert.Equal([Pulled[0]], Pulled.Where((await RunAsync(Running.Tool, "list")).Contains));
        await ReleaseBuild.OfFormat10.VoteInAsync(Data, "rate-limit", "3000");
        foreach (var program in new[] { Released, Running.Tool })
        {
            Assert.Contains("It is in the ledger", await RunAsync(program, "verify", before.Receipt));
            Assert.DoesNotContain("lost", await RunAsync(program, "ledger", "verify"));
        }

        // From here on the ledger has format 11. The release's command and machine still follow the configuration.
        var voters = await RunAsync(Running.Tool, "propose", "voters", Pulled[0], Split, "--reason", "it is enough", "--as", "ada", "--json");
        var people = new People(_router, Data);
        var proposal = Regex.Match(voters, "[0-9a-f]{64}").Value;
        await people.ApproveAsync(proposal, "ben", "cleo");
        await people.PromotedAsync(proposal, Running.Limit);
        var later = await ReleaseBuild.OfFormat10.VoteInAsync(Data, "rate-limit", "4000");
        await using var old = Start(Released, Laptop, "join");
        await SplitAnswersAsync(old);
        await Eventually.HoldsAsync(() =>
            Directory.GetFiles(Laptop, "configuration.json", SearchOption.AllDirectories).Any(file => File.ReadAllText(file).Contains(later)));
        Assert.Contains("A vote has chosen others.", await RunAsync(Running.Tool, "list"));
        await RunAsync(Running.Tool, "ledger", "verify");
    }

    /// <summary>Uses the release as people do, and stops it.</summary>
    private async Task<Written> WriteAsync()
    {
        await using var mesh = await ServeAsync(Released);
        foreach (var name in Bundled)
            _hub.Add($"ada/{name}-GGUF", $"{name}-Q8_0.gguf", await File.ReadAllBytesAsync(Path.Combine(Checkout.Root, "models", $"{name}.gguf")));
        foreach (var name in Pulled)
            await RunAsync(Released, "pull", name);

        await using var machine = Start(Released, Laptop, "join", $"127.0.0.1:{_gateway}", "--name", "sam");
        await RunAsync(Released, "pair", await machine.SaysAsync(Running.Digits), "--own");
        using (var added = await _router.PostAsJsonAsync("/mesh/experts", new { id = Split, model_path = JoinedProcess.Model, split = true }))
            Assert.True(added.IsSuccessStatusCode, await added.Content.ReadAsStringAsync());
        await SplitAnswersAsync(machine);
        var receipt = await Receipts.RecordedAsync(_router, _folder.Path, Split);

        var (shared, own) = (await RememberAsync(Shared, "Billing uses port 8186."), await RememberAsync(Private, "Sam has it."));
        await ReleaseBuild.OfFormat10.ApproveAsync(Data, (await ReleaseBuild.OfFormat10.RunAsync(Data, "remember", "share", shared, "--as", "ada"))[..64]);
        var written = new Written([], await AskPulledAsync(), shared, own, receipt);
        var entries = int.Parse((await _router.GetStringAsync("/ledger/checkpoint")).Split('\n')[1], null);
        string[] paths = ["/governance/configuration", "/governance/history", "/mesh/memories"];
        foreach (var path in paths.Concat(Enumerable.Range(0, entries).Select(index => $"/ledger/entry/{index}")))
            written.Pages[path] = await _router.GetStringAsync(path);

        await RunAsync(Released, "down");
        await mesh.EndsAsync(0);
        return written;

        async Task<string> RememberAsync(string question, string correction) => (await RunAsync(Released, "remember", question, correction)).Trim();
    }

    private async Task<Running> ServeAsync(string[] program)
    {
        var mesh = Start(
            program, Data, "serve", "--lan", Running.Model, $"--Mesh:Port={_router.BaseAddress!.Port}", "--Mesh:Gateway:Address=127.0.0.1",
            $"--Mesh:Gateway:Port={_gateway}", "--Mesh:SelfPrompt:Interval=00:00:00");
        try
        {
            await mesh.SaysAsync("can join with");
            await new People(_router, Data).ReadyAsync(Running.Limit);
            return mesh;
        }
        catch
        {
            await mesh.DisposeAsync();
            throw;
        }
    }

    private Task SplitAnswersAsync(Running machine) => Eventually.HoldsAsync(async () =>
    {
        _experts = await _router.GetStringAsync($"/mesh/experts?only={Split}");
        if (!JsonElement.Parse(_experts).GetProperty("experts")[0].TryGetProperty("chain", out var chain)
            || !chain.GetProperty("stages").EnumerateArray().Any(stage => stage.GetProperty("host").GetString() == "sam"))
            return false;
        // The chain of a machine that has just ended may be shown for another moment.
        using var response = await _router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat(Receipts.Question, Split));
        if (response.IsSuccessStatusCode)
            Assert.Contains(Receipts.Answer, JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("choices")[0]
                .GetProperty("message").GetProperty("content").GetString());
        return response.IsSuccessStatusCode;
    }, "the split model answers with a stage on sam", Running.Limit, () => $"{_experts}\n{machine.Said}");

    private Task<string[]> AskPulledAsync() => Task.WhenAll(Pulled.Select(name => _router.AskAsync("Define river.", name, maxTokens: 4)));

    /// <returns>The id of the memory that the answer used; null if none.</returns>
    private async Task<string?> MemoryForAsync(string question)
    {
        using var response = await _router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat(question, "code", maxTokens: 1));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return response.Headers.TryGetValues("x-mesh-memories", out var ids) ? ids.Single() : null;
    }

    private Running Start(string[] program, string folder, params string[] words) => new([.. WithHub(folder), .. program, .. words], folder);

    private Task<string> RunAsync(string[] program, params string[] words) => Running.ToEndAsync([.. WithHub(Data), .. program, .. words], Data);

    private string[] WithHub(string folder) => ["env", $"HF_HOME={folder}-hub", $"HF_ENDPOINT={_hub.Url}"];

    /// <param name="Pages">What the release answered at some paths.</param>
    /// <param name="Answers">Of the pulled models.</param>
    /// <param name="Receipt">The file of an answer of the split model.</param>
    private sealed record Written(Dictionary<string, string> Pages, string[] Answers, string SharedMemory, string PrivateMemory, string Receipt);
}
