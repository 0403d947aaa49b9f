using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Serving;

/// <summary>A request loses the only loaded replica of its model, while another one could be loaded.</summary>
public sealed class LostReplicaTests
{
    private readonly ScriptedWorkers _workers = new();
    private int _steps;

    [Theory, InlineData("chat", "sam.chat"), InlineData("mesh", "sam.chat"), InlineData("chat", "chat")]
    public async Task The_other_one_finishes_the_answer(string model, string loaded)
    {
        await using var router = await StartAsync(loaded);

        var moved = await AnswerAsync(router, model);

        Assert.True(_workers[loaded].IsGone);
        Assert.Equal(await AnswerAsync(router, model), moved);
    }

    [Fact]
    public async Task The_other_one_embeds_the_text()
    {
        await using var router = await StartAsync("sam.chat");
        _workers.OnEmbed = () =>
        {
            _workers.OnEmbed = null;
            return Leave("sam.chat");
        };

        await PostAsync(router, "/v1/embeddings", new { model = "chat", input = "text", keep_alive = 0 });

        Assert.Equal((1, 1), (_workers["sam.chat"].Embeddings, _workers["chat"].Embeddings));
    }

    /// <summary>With a keep-alive of 0, a request loads no spare replica.</summary>
    private static async Task<string?> AnswerAsync(RouterHost router, string model) => (await PostAsync(
        router, "/v1/completions", new { model, prompt = "Once", max_tokens = 12, ignore_eos = true, temperature = 0, keep_alive = 0 }))
        .GetProperty("choices")[0].GetProperty("text").GetString();

    private static async Task<JsonElement> PostAsync(RouterHost router, string path, object body)
    {
        using var response = await router.Client.PostAsJsonAsync(path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return JsonElement.Parse(await response.Content.ReadAsStringAsync());
    }

    private async Task<RouterHost> StartAsync(string loaded)
    {
        _workers.PutToy("chat", 1, toy => new WatchedChannel(toy, () => ++_steps == 3 ? Leave(loaded) : Task.CompletedTask));
        var (router, home) = (await RouterHost.StartToysAsync(_workers), _workers["chat"]);
        _workers.Add(new(ExpertId.Parse("sam.chat"), home.Card, home.Channel) { Digest = home.Digest });
        await router.JoinAsync(new JoinedReplica("sam.chat", Of: "chat", IsOwn: true));

        var other = _workers.Replicas.Single(replica => replica.Id.Value != loaded);
        router.Services.GetRequiredService<Residency>().Unload([other.Id]);
        await Signals.UntilAsync(() => other.IsUnloaded, "one replica is unloaded");
        return router;
    }

    private Task Leave(string replica)
    {
        _workers[replica].Leave();
        return Task.FromException(new ExpertUnreachableException(ExpertId.Parse(replica), "It has left."));
    }
}
