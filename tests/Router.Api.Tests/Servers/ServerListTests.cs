using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Servers;

public sealed class ServerListTests : ServerTest
{
    private static readonly string[] Own = ["mesh", "alpha", "beta", "gamma"];

    [Fact]
    public async Task The_same_model_on_two_servers_is_one_name_that_outlives_the_first()
    {
        (First.Models, Second.Models) = (["/srv/Heron.gguf"], ["heron:latest"]);
        await AddBothAsync();
        Assert.Equal(["Heron.gguf"], (await NamesAsync()).Except(Own));
        Assert.Equal(2, (int?)(await EntryAsync("heron"))["replicas_ready"]);
        Assert.DoesNotContain("/srv", await Router.Client.GetStringAsync("/mesh/experts"));

        await Router.AskAsync("/mesh/experts/first/offline", new { });
        Assert.Equal(Answer, await TextAsync("Heron.gguf"));
        (await Router.Client.DeleteAsync("/mesh/experts/first")).EnsureSuccessStatusCode();
        Assert.Equal(Answer, await TextAsync("Heron.gguf"));
        Assert.Equal(["heron:latest", "heron:latest"], ChatsOf(Second).Select(call => (string?)call.Body["model"]));
    }

    [Fact]
    public async Task A_server_takes_no_name_of_another_model()
    {
        First.Models = ["mesh", "Alpha:latest", "a/b", "a:b"];
        await AddAsync("first", $"{First.Url}");
        Assert.Equal(["first.mesh", "first.alpha", "a/b", "a:b"], (await NamesAsync()).Except(Own));
        Assert.Equal((Router.Loop.Answer, Router.Loop.Answer, Answer), (await TextAsync("mesh"), await TextAsync("alpha:latest"), await TextAsync("first.alpha")));
        Assert.Contains("is a server", (await RouterHost.ErrorAsync(await PostAsync(Chat, Question, "first"), 404)).ToString());
    }

    [Fact, Trait("Suite", "Full")]
    public async Task The_models_follow_the_servers_list_and_the_default_one_stays()
    {
        First.Models = ["old", "gone"];
        await RestartAsync($"server:{First.Url}v1");
        First.Models = ["new", "old"];
        await Signals.UntilAsync(async () => await NamesAsync() is ["mesh", "old", "new"], "the list has changed");
        await TextAsync("mesh");
        Assert.Equal("old", (string?)ChatsOf(First).Single().Body["model"]);
    }

    [Fact]
    public async Task A_catalogue_names_one_model_and_gives_it_examples()
    {
        string[] examples = [.. "abcde".Select(letter => $"What is {letter}?")];
        (First.Models, First.Key) = (["other", "coder"], "a-secret-key");
        File.WriteAllText(Path.Combine(Data.Path, "key.txt"), $"{First.Key}\r\n", Encoding.Unicode);
        await RestartAsync(Data.Write("experts.json", JsonSerializer.Serialize(new
        {
            experts = new[]
            {
                new { name = "away", path = $"server:{Second.Url}#missing", examples },
                new { name = "code", path = $"server:{First.Url}?key_file=key.txt#coder", examples },
                new { name = "talk", path = $"server:{Second.Url}", examples },
            },
        })));
        Assert.Equal(["mesh", "code", "model"], await NamesAsync());
        Assert.Equal((Answer, Answer, Answer), (await TextAsync("code"), await TextAsync("talk"), await TextAsync("mesh")));
        Assert.Equal(examples, Router.Directory.ExamplesOf(ExpertId.Parse("talk.model")));
        Assert.Contains("does not list it", (await RouterHost.ErrorAsync(await PostAsync(Chat, Question, "away"), 503)).ToString());
        Assert.DoesNotContain("key", await Router.Client.GetStringAsync("/mesh/experts"));
    }

    [Theory, InlineData("?key_env=HOME"), InlineData("?key_file=../api-keys.json"), InlineData("?key=a-secret-key")]
    public async Task An_API_call_cannot_have_another_secret_sent_to_a_server(string query)
    {
        var error = await RouterHost.ErrorAsync(await Router.Client.PostAsJsonAsync("/mesh/experts", new { id = "first", model_path = $"server:{First.Url}{query}" }), 400);
        Assert.DoesNotContain("a-secret-key", error.ToString());
        Assert.Empty(First.Calls);
    }

    [Fact]
    public async Task A_stored_entry_cannot_either_and_a_malformed_one_is_only_refused()
    {
        foreach (var path in new[] { $"server:{First.Url}?key_env=PATH", "server:://#model" })
        {
            await Router.Directory.RegisterAsync(new() { Id = ExpertId.Parse("first"), ModelPath = path }, default);
            await Signals.UntilAsync(async () => (string?)(await EntryAsync("first"))["state"] is "refused" or "away", "it is refused");
            Assert.Equal(Own, await NamesAsync());
        }
        Assert.Empty(First.Calls);
    }

    [Fact]
    public async Task A_server_that_is_added_again_gets_its_key_and_its_removed_models()
    {
        First.Key = "a-secret-key";
        await AddAsync("first", $"{First.Url}?key_file=lab");
        Assert.Contains("does not exist", (string?)(await EntryAsync("first"))["reason"]);
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(Data.Path, "server-keys")).FullName, "lab"), First.Key);
        for (var round = 0; round < 2; round++)
        {
            await AddAsync("first", $"{First.Url}?key_file=lab");
            await Signals.UntilAsync(async () => (await NamesAsync()).Contains("model"), "its model is listed");
            Assert.Equal(Answer, await TextAsync());
            (await Router.Client.DeleteAsync("/mesh/experts/model")).EnsureSuccessStatusCode();
            Assert.Equal(Own, await NamesAsync());
        }
    }

    [Fact]
    public async Task A_mesh_is_not_its_own_member_and_passes_on_only_its_own_models()
    {
        await AddAsync("self", $"{Router.Address}");
        Assert.Equal("refused", (string?)(await EntryAsync("self"))["state"]);

        await using var other = await RouterHost.StartAsync(new ScriptedWorkers("delta"));
        await other.AskAsync("/mesh/experts", new { id = "back", model_path = $"server:{Router.Address}" });
        await other.Directory.UntilAsync(() => other.Directory.Find(ExpertId.Parse("back.gamma")) is { State: ExpertState.Ready });
        await AddAsync("other", $"{other.Address}");
        Assert.Equal(["other.mesh", "delta"], (await NamesAsync()).Except(Own));
        Assert.Equal(other.Loop.Answer, await TextAsync("delta"));
    }
}
