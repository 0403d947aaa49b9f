using Mesh.Contracts.Records;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Features.Requests;

namespace Router.Api.Tests.Servers;

public sealed class ServerTurnTests : ServerTest
{
    [Fact]
    public async Task A_cancelled_request_leaves_the_server_and_is_not_sent_to_another()
    {
        First.Routes[Chat] = Second.Routes[Chat] = call => call.StallAsync();
        await AddBothAsync();
        var asked = PostAsync(Chat, Question);
        await Signals.UntilAsync(() => ChatsOf(First).Length + ChatsOf(Second).Length == 1);
        var listed = Assert.Single((await Router.Client.RunningAsync()).Requests);
        Assert.Equal(RequestState.Running, listed.State);

        await Router.Client.CancelAsync(listed.Id, asked);

        var call = Assert.Single([.. ChatsOf(First), .. ChatsOf(Second)]);
        await Signals.UntilAsync(() => call.HasLeft);
    }

    [Fact]
    public async Task Keys_take_turns_at_a_model_of_another_server()
    {
        using var keys = new TemporaryKeys();
        var (person, gate) = (new ApiKeyFile(keys.File).Add("person", ApiKeyRole.User), new TaskCompletionSource());
        First.Routes[Chat] = async call =>
        {
            await gate.Task;
            await call.AnswerAsync("Rome", ".");
        };
        var catalogue = Data.Write("catalog.json", $$"""{"experts": [{"path": "server:{{First.Url}}"}]}""");
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers(), null,
            $"--Mesh:Models={catalogue}", $"--Mesh:ApiKeysFile={keys.File}", "--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1");
        using var admin = new HttpClient { BaseAddress = router.Address, DefaultRequestHeaders = { { "x-api-key", keys.Key } } };
        // The router asks the server for its models after it has started.
        await Signals.UntilAsync(async () => (await admin.GetStringAsync("/v1/models")).Contains("\"id\":\"model\""), "it lists the model");
        var asked = new List<Task<HttpResponseMessage>>();
        foreach (var key in new[] { keys.Key, keys.Key, keys.Key, keys.Key, person })
        {
            var fields = $$""" "model":"model","messages":[{"role":"user","content":"{{(key == person ? "person" : "script")}}"}] """;
            asked.Add(router.Client.BeginAsync(Chat, fields, ("x-api-key", key)));
            await Signals.UntilAsync(() => ChatsOf(First).Length == 1);
            await Signals.UntilAsync(
                async () => (await admin.RunningAsync()).Requests.Count(one => one is { State: RequestState.Waiting }) == asked.Count - 1, "it waits");
        }

        gate.SetResult();

        Assert.All(await Task.WhenAll(asked), response => response.EnsureSuccessStatusCode());
        Assert.InRange(Array.FindIndex(ChatsOf(First), call => $"{call.Body}".Contains("person", StringComparison.Ordinal)), 1, 2);
    }
}
