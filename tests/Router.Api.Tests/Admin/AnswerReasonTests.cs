using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Contracts.Experts;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Protocols.Ollama;

namespace Router.Api.Tests.Admin;

public sealed class AnswerReasonTests : IDisposable
{
    private const string Garden = "Garden soil watering tips for", Harbour = "Harbour mooring fees near";

    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task An_answer_and_its_record_say_why_each_expert_answered()
    {
        await using var router = await StartAsync(_data.Path);
        var nearest = $"beta answered, because the question is like its examples. The nearest is “{Garden} ivy?”.";

        var (id, why) = await AskAsync(router, "mesh", $"{Garden} ivy today?");

        Assert.Equal([nearest], why);
        Assert.Contains(nearest, (await new CommandLine($"{router.Address}", "").RunAsync("why", id)).Output);
        Assert.Equal(["gamma answered, because the request named it."], (await AskAsync(router, "gamma", $"{Garden} ivy?")).Why);
        Assert.Equal(["alpha answered, because it takes the questions that are no specialist's."], (await AskAsync(router, "mesh", "Hello")).Why);
        Assert.Collection((await AskAsync(router, "mesh", $"{Garden} elm? {Harbour} oak?")).Why,
            first => Assert.EndsWith($"“{Garden} elm?”.", first), second => Assert.Matches($"^gamma .*“{Harbour} oak", second));
    }

    [Fact]
    public async Task A_user_is_not_shown_an_example_and_so_no_admin_learns_from_it_what_they_asked()
    {
        using var keys = new TemporaryKeys(ApiKeyRole.User);
        await using var router = await StartAsync(_data.Path, $"--{ApiKeys.FileSetting}={keys.File}");
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", keys.Key);

        var (id, why) = await AskAsync(router, "mesh", $"{Garden} ivy?");

        Assert.Equal(["beta answered, because the question is like its examples."], why);
        var report = await router.Client.GetFromJsonAsync<JsonElement>($"/mesh/why?id={id}");
        Assert.Equal(why[0], report.GetProperty("request").GetProperty("why")[0].GetString());
    }

    [Fact]
    public async Task A_mix_names_the_share_of_the_expert_that_weighed_most()
    {
        await using var router = await RouterHost.StartToysAsync();
        Assert.Matches(@"^\w+ answered, because .* It had \d+ % of the weight among \d experts\.$", Assert.Single((await AskAsync(router, "mesh", "Hi")).Why));
    }

    /// <summary>Toys, of which beta and gamma have examples.</summary>
    internal static async Task<RouterHost> StartAsync(string data, params string[] settings)
    {
        var router = await RouterHost.StartToysAsync(
            settings: [RunningClock.Setting, $"--Mesh:Data={data}", "--Mesh:Router:QuestionTimeout=00:01:00", .. settings]);
        router.Experts.OnRead = (_, text, _) => Task.FromResult(WordStates.Of(ScriptedWorkers.Tokenizer.Decode(text)));
        foreach (var (expert, field) in new[] { ("beta", Garden), ("gamma", Harbour) })
            await router.Directory.SetExamplesAsync(ExpertId.Parse(expert), ExampleQuestions.OrNull(WordStates.Questions(field))!, default);
        return router;
    }

    private static async Task<(string Id, string[] Why)> AskAsync(RouterHost router, string model, string question)
    {
        using var response = await router.Client.PostAsJsonAsync("/v1/chat/completions",
            new { model, messages = (TagMessage[])[new("user", question)], max_tokens = 8, mesh = new { trace = true } });
        var answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        var mesh = answer.GetProperty("choices")[0].GetProperty("mesh");
        return (answer.Text("id"), mesh.GetProperty("why").Deserialize<string[]>()!);
    }
}
