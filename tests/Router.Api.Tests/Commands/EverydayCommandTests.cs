using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.Protocols.Ollama;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh run</c>, <c>pull</c>, <c>list</c>, <c>stop</c> and <c>rm</c> with a mesh that runs.</summary>
[Trait("Suite", "Full")]
public sealed class EverydayCommandTests : PullingTest
{
    private const string Unix = "hf:ada/Unix-GGUF:Q8_0", Sum = "What is 17 + 25?";

    [Fact]
    public async Task A_model_is_pulled_listed_unloaded_and_removed_with_its_download()
    {
        Assert.Contains("100 % of", (await RunAsync(ExitCode.Ok, "pull", Unix)).Error);
        Assert.Matches($@"\n{Unix} +[\d.]+ MB +(ready|unloaded) +{Unix}", (await RunAsync(ExitCode.Ok, "ls")).Output);
        Assert.NotEmpty((await RunAsync(ExitCode.Ok, "run", "hf:ada/Unix-GGUF/unix-Q8_0.gguf", "Hi", "--max-tokens", "2")).Output);
        Assert.Single(Store.Stored.Specs);
        Assert.Equal($"Unloaded {Unix}.", (await RunAsync(ExitCode.Ok, "stop", Unix)).Line);
        Assert.DoesNotContain(Unix, (await RunAsync(ExitCode.Ok, "ps")).Output);
        Assert.StartsWith($"Removed {Unix}. Freed ", (await RunAsync(ExitCode.Ok, "rm", Unix)).Line);
        Assert.Empty((await RunAsync(ExitCode.Ok, "models", "list")).Output);
        Assert.Contains("There is no model", (await RunAsync(ExitCode.Usage, "rm", Unix)).Error);
    }

    [Fact]
    public async Task A_search_of_the_mesh_prints_a_name_that_a_pull_takes()
    {
        Hub.Facts["ada/Unix-GGUF"] = """{"gguf":{"architecture":"llama","context_length":4096},"tags":["license:mit\u001b[2J"]}""";
        var found = (await RunAsync(ExitCode.Ok, "search", "ada", "unix")).Output;
        Assert.Matches(@"4,096 tokens\.\s+Architecture: llama, known", found);
        Assert.Contains($"MB, on the CPU of {Environment.MachineName}", found);
        Assert.DoesNotContain('\e', found);
        await RunAsync(ExitCode.Ok, "pull", found.Split('\n')[0].Trim());
        Assert.Equal(Unix, Assert.Single(Store.Stored.Specs).ModelPath);
        Assert.Contains("No GGUF model", (await RunAsync(ExitCode.Ok, "search", "nothing&limit=1")).Error);
    }

    [Fact]
    public async Task A_search_without_a_mesh_measures_this_machine()
    {
        using var empty = new TemporaryFolder();
        Hub.Facts["ada/junk"] = """{"gguf":{"architecture":"heron9"},"gated":"auto"}""";
        var command = new CommandLine("", empty.Path) { Variables = { ["HF_HOME"] = empty.Path, ["HF_ENDPOINT"] = Hub.Url } };
        command.Variables.Remove("MESH_URL");
        var ran = await command.RunAsync("search", "junk", "--data", empty.Path);
        Assert.Matches(@"heron9, unknown to this llama.cpp\.\s+5.0 kB, on the CPU of this machine\.\s+It is gated", ran.Output);
        command.Variables["HF_HUB_OFFLINE"] = "1";
        Assert.Equal(ExitCode.Unreachable, (await command.RunAsync("search", "junk", "--data", empty.Path)).Code);
    }

    [Fact]
    public async Task In_a_read_only_domain_nothing_is_pulled_or_removed()
    {
        Node.Configuration = Configurations.Of(1);
        Domains.Locked = ["experts"];
        Assert.Contains("mesh propose lift experts", (await RunAsync(ExitCode.Refused, "pull", Unix)).Error);
        Assert.Contains("read-only", (await RunAsync(ExitCode.Refused, "pull", CopyOf("unix", "a"))).Error);
        Assert.Contains("read-only", (await RunAsync(ExitCode.Refused, "rm", "code")).Error);
        Assert.Empty(Store.Stored.Specs);
        Domains.Locked = ["phase"];
        await RunAsync(ExitCode.Ok, "pull", Unix);
    }

    [Fact]
    public async Task A_short_name_is_downloaded_and_stays_the_models_name()
    {
        var small = AddToHub(SuggestedModel.All[0]);
        Assert.Contains("42", (await RunAsync(ExitCode.Ok, "run", small.Name, Sum, "--temperature", "0")).Output);
        Assert.Equal((small.Id, small.Source), (Assert.Single(Store.Stored.Specs).Id, Store.Stored.Specs[0].ModelPath));
        await RestartAsync(small.Name);
        Assert.StartsWith(small.Name, Assert.Single((await RunAsync(ExitCode.Ok, "list")).Output.TrimEnd().Split('\n')[1..]));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_pulled_model_that_the_start_had_named_is_there_after_a_start_with_another(bool byOllamasRoute)
    {
        var small = AddToHub(SuggestedModel.All[0]);
        await RestartAsync(small.Name);
        if (byOllamasRoute)
            Assert.Equal("success", (await Client.LinesAsync("pull", $"{{'model':'{small.Name}'}}"))[^1].Text("status"));
        else
            await RunAsync(ExitCode.Ok, "pull", small.Name);
        await RestartAsync(Checkout.Model("code"));
        Assert.Contains(small.Name, (await RunAsync(ExitCode.Ok, "list")).Output);
    }

    [Fact]
    public async Task Own_files_of_one_name_are_two_models_and_are_never_deleted()
    {
        var (words, sums) = (CopyOf("unix", "a"), CopyOf("arithmetic", "b"));
        await RunAsync(ExitCode.Ok, "pull", words);
        Assert.Contains("42", (await RunAsync(ExitCode.Ok, "run", Path.GetRelativePath(".", sums), Sum, "--temperature", "0")).Output);
        await RunAsync(ExitCode.Ok, "pull", sums);
        Assert.Equal([("model", words), ("model-2", sums)], Store.Stored.Specs.Select(spec => (spec.Id.Value, spec.ModelPath)));
        Assert.Equal("Removed model-2. Its file stays.", (await RunAsync(ExitCode.Ok, "rm", sums)).Line);
        Assert.True(File.Exists(sums));
        Assert.False(new AllowedFiles(Folder.Path).Has(sums));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_file_that_another_program_has_downloaded_stays(bool byOllamasApi)
    {
        var repository = Path.Combine(Folder.Path, "hub", "models--ada--Unix-GGUF");
        var file = (await RunAsync(ExitCode.Ok, "models", "pull", Unix)).Line;
        // What is left is the layout of Hugging Face's own tools.
        Directory.Delete(Path.Combine(repository, ".mesh"), recursive: true);
        await RunAsync(ExitCode.Ok, "pull", Unix);

        if (byOllamasApi)
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, "/api/delete");
            request.Content = new StringContent($$"""{"model":"{{Unix}}"}""", null, "application/json");
            (await Client.SendAsync(request)).EnsureSuccessStatusCode().Dispose();
        }
        else
            Assert.EndsWith($"run `mesh models remove {Unix}`.", (await RunAsync(ExitCode.Ok, "rm", Unix)).Line);

        Assert.Empty(Store.Stored.Specs);
        Assert.NotEmpty(await File.ReadAllBytesAsync(file));
        await RunAsync(ExitCode.Ok, "models", "remove", Unix);
        Assert.False(Directory.Exists(repository));
    }

    [Fact]
    public async Task A_file_of_the_hubs_cache_that_was_named_by_its_path_is_not_deleted()
    {
        var file = (await RunAsync(ExitCode.Ok, "models", "pull", Unix)).Line;
        await RunAsync(ExitCode.Ok, "pull", file);
        await RunAsync(ExitCode.Ok, "pull", Unix);
        Assert.EndsWith("because unix-q8_0 uses it.", (await RunAsync(ExitCode.Ok, "rm", Unix)).Line);
        Assert.EndsWith("Its file stays.", (await RunAsync(ExitCode.Ok, "rm", "unix-q8_0")).Line);
        Assert.NotEmpty(await File.ReadAllBytesAsync(file));
    }

    [Fact]
    public async Task What_cannot_be_had_leaves_nothing()
    {
        var broken = Path.Combine(Folder.Path, "broken.gguf");
        await File.WriteAllTextAsync(broken, "no model");
        Assert.Contains("refused", (await RunAsync(ExitCode.Refused, "run", broken, "Hi")).Error);
        Assert.Empty(Store.Stored.Specs);
        Assert.Contains("ada/none", (await RunAsync(ExitCode.Refused, "pull", "hf:ada/none")).Error);
        Assert.Empty(Store.Stored.Specs);
        Assert.Contains("`mesh run` suggests some", (await RunAsync(ExitCode.Usage, "run", "llama9", "Hi")).Error);
    }

    [Fact]
    public async Task Where_models_are_added_by_vote_the_proposal_is_named()
    {
        Node.Configuration = Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } };
        var file = CopyOf("unix", "a");
        Assert.Contains($"takes a vote. To propose it: mesh propose admit-expert model --model \"{file}\"", (await RunAsync(ExitCode.Refused, "run", file, "Hi")).Error);
        var small = SuggestedModel.All[0];
        Assert.Contains($"mesh propose admit-expert {small.Id} --model {small.Source}", (await RunAsync(ExitCode.Refused, "pull", small.Name)).Error);
        Assert.Contains("only until it stops", (await RunAsync(ExitCode.Refused, "pull", Checkout.Model("code"))).Error);
        Assert.Contains("mesh propose remove-expert code", (await RunAsync(ExitCode.Refused, "rm", "code")).Error);
        Assert.Empty(Store.Stored.Specs);
    }

    [Theory, InlineData("pull"), InlineData("models pull")]
    public async Task A_second_pull_updates_and_the_old_file_answers_until_the_new_one_is_whole_and_sound(string command)
    {
        string[] pull = [.. command.Split(' '), Unix];
        await RunAsync(ExitCode.Ok, "pull", Unix);
        var old = await AskAsync();
        Assert.Contains("up to date", $"{await RunAsync(ExitCode.Ok, pull)}");
        Publish('a', Model[..^5000]);
        Assert.Contains("The old version stays.", (await RunAsync(ExitCode.Refused, pull)).Error);

        var (hash, rest) = (Publish('b'), new TaskCompletionSource());
        Hub.Store.Troubles.Enqueue(new() { BytesSent = 1000, Rest = rest.Task });
        var update = RunAsync(ExitCode.Ok, pull);
        await Signals.UntilAsync(() => Hub.Store.Troubles.IsEmpty, "the download has begun");
        Assert.Equal(old, await AskAsync());
        rest.SetResult();
        Assert.Contains("updated", $"{await update}");
        Assert.Contains("42", await AskAsync());
        Assert.EndsWith(hash, Assert.Single(Directory.GetFiles(Path.Combine(Folder.Path, "hub", "models--ada--Unix-GGUF", "blobs"))));
    }

    [Fact]
    public async Task A_file_that_was_refused_is_replaced_once_its_publisher_has_fixed_it()
    {
        Publish('a', Model[..5000]);
        await RunAsync(ExitCode.Refused, "pull", Unix);
        Publish('b');
        await RunAsync(ExitCode.Ok, "pull", Unix);
        Hub.Requests.Clear();
        Assert.Contains("42", await AskAsync());
        Assert.Empty(Hub.Requests);
    }

    [Fact]
    public async Task Where_models_are_added_by_vote_a_pull_only_names_the_newer_version()
    {
        await RunAsync(ExitCode.Ok, "pull", Unix);
        Node.Configuration = Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } };
        Publish('a');
        Assert.EndsWith($"--model hf:ada/Unix-GGUF@{Hub.Main}/unix-Q8_0.gguf", (await RunAsync(ExitCode.Ok, "pull", Unix)).Line);
        Assert.Contains("takes a vote", (await RunAsync(ExitCode.Ok, "models", "pull", Unix)).Error);
        Assert.Single(Hub.Store.Requests);
    }

    [Fact]
    public async Task An_unfinished_download_of_another_command_is_listed_stopped_and_removed()
    {
        Hub.Store.Troubles.Enqueue(new() { BytesSent = 1000, IsSilent = true });
        var pull = RunAsync(ExitCode.Refused, "models", "pull", Unix);
        await Signals.UntilAsync(async () => (await RunAsync(ExitCode.Ok, "models", "list")).Output.Contains("unfinished"), "it is listed");
        Assert.StartsWith("Removed the unfinished download", (await RunAsync(ExitCode.Ok, "rm", Unix)).Line);
        Assert.Contains("removed", (await pull).Error);
        Assert.Empty((await RunAsync(ExitCode.Ok, "models", "list")).Output);
    }

    private async Task<string> AskAsync() => (await RunAsync(ExitCode.Ok, "run", Unix, Sum, "--temperature", "0", "--max-tokens", "24")).Output;

    private string Publish(char commit, byte[]? bytes = null)
    {
        Hub.Main = new(commit, 40);
        return Hub.Add("ada/Unix-GGUF", "unix-Q8_0.gguf", bytes ?? File.ReadAllBytes(Checkout.Model("arithmetic")));
    }

    private SuggestedModel AddToHub(SuggestedModel model)
    {
        var steps = model.Source[ModelName.Hub.Length..].Split('/');
        Hub.Add($"{steps[0]}/{steps[1]}", steps[2], File.ReadAllBytes(Checkout.Model("arithmetic")));
        return model;
    }

    private string CopyOf(string model, string folder)
    {
        var copy = Path.Combine(Directory.CreateDirectory(Path.Combine(Folder.Path, folder)).FullName, "model.gguf");
        File.Copy(Checkout.Model(model), copy);
        return copy;
    }
}
