using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Governance.Routing;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Mesh.Pools.Replicas;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Serving;

/// <summary>Each family has a pool of its own.</summary>
public sealed class PoolTests
{
    private const string Conversation = """ "messages": [{"role": "user", "content": "Hi"}] """;

    [Theory]
    [InlineData("/v1/chat/completions", Conversation, "Other: Hi")]
    [InlineData("/v1/messages", Conversation + """, "max_tokens": 9""", "Other: Hi")]
    [InlineData("/v1/responses", """ "input": "Hi", "stream": true """, "Other: Hi")]
    [InlineData("/v1/completions", """ "prompt": "Hi" """, "Hi")]
    [InlineData("/completion", """ "prompt": "Hi" """, "Hi")]
    public async Task An_expert_of_a_second_family_answers_with_the_tokenizer_and_the_loop_of_its_pool(string path, string fields, string prompt)
    {
        using var model = new TemplateModel("Other: {{ messages[0].content }}");
        var (first, second) = (new ScriptedLoop(), new ScriptedLoop());
        var family = new string('e', 64);
        var experts = new ScriptedWorkers("alpha", "beta", "gamma") { Family = family, ModelPath = model.Experts.ModelPath, Fingerprint = model.Tokenizer.Fingerprint };
        experts.Put("other", ExpertState.Ready);
        await using var router = await RouterHost.StartToysAsync(
            experts, builder => builder.Services.AddSingleton<TokenLoopFactory>((pool, _) => ((ExpertFamily)pool).Key == family ? second : first));

        foreach (var name in new[] { "other", "mesh" })
        {
            using var answer = await router.PostAsync(path, $$"""{"model": "{{name}}", {{fields}}}""");
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }

        Assert.Equal(prompt, model.Tokenizer.Decode(Assert.Single(second.Requests).Prompt.Span));
        Assert.DoesNotContain("Other", ScriptedWorkers.Tokenizer.Decode(Assert.Single(first.Requests).Prompt.Span));
        var models = await router.Client.GetFromJsonAsync<JsonElement>("/v1/models");
        Assert.Equal(["mesh", "alpha", "beta", "gamma", "other"], models.GetProperty("data").EnumerateArray().Select(m => m.GetProperty("id").GetString()));
    }

    [Theory]
    [InlineData(typeof(ModelPool)), InlineData(typeof(IExpertPool)), InlineData(typeof(ITokenLoop)), InlineData(typeof(ITokenizerSource))]
    [InlineData(typeof(GenerationQueue)), InlineData(typeof(GateReader)), InlineData(typeof(RoutingSource)), InlineData(typeof(MeshSessions))]
    public async Task No_part_of_a_pool_is_a_service(Type part)
    {
        await using var router = await RouterHost.StartAsync();
        Assert.Null(router.Services.GetService(part));
    }
}
