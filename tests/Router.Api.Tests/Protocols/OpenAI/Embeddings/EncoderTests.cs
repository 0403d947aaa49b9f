using Mesh.Testing;

namespace Router.Api.Tests.Protocols.OpenAI.Embeddings;

public sealed class EncoderTests
{
    [Fact]
    public async Task An_encoder_embeds_and_a_completion_that_names_it_is_refused()
    {
        var experts = new ScriptedWorkers("generalist");
        experts.PutEncoder("encoder", Checkout.Model("unix"));
        await using var router = await RouterHost.StartAsync(experts);
        Assert.Equal(1, (await router.AskAsync("/v1/embeddings", new { model = "encoder", input = "x" })).GetProperty("data").GetArrayLength());
        var refused = await RouterHost.ErrorAsync(await router.PostAsync("/v1/completions", """{"model":"encoder","prompt":"x"}"""), 400);
        Assert.Contains("for embeddings only", refused.GetProperty("message").GetString());
        await RouterHost.ErrorAsync(await router.PostAsync("/v1/chat/completions", """{"model":"encoder","messages":[{"role":"user","content":"x"}]}"""), 400);
    }

    /// <summary>[CLS], the words of BERT's vocabulary and [SEP]; the mesh's own tokenizer makes other tokens of it.</summary>
    [SkippableFact]
    public async Task Its_texts_are_tokenized_for_it()
    {
        var experts = new ScriptedWorkers("alpha");
        experts.PutEncoder("bert", Bert());
        await using var router = await RouterHost.StartAsync(experts);
        foreach (var model in (string[])["bert", "mesh"])
            Assert.Equal(4, (await router.AskAsync("/v1/embeddings", new { model, input = "hello world" })).GetProperty("usage").GetProperty("total_tokens").GetInt32());
    }

    [SkippableFact]
    public async Task A_reranker_reads_each_document_with_the_query_and_scores_it_itself()
    {
        var read = new List<int[]>();
        var experts = new ScriptedWorkers("alpha") { OnText = text => { read.Add(text); return [text.Contains(2088) ? 2f : -2f]; } };
        experts.PutEncoder("bert", Bert(), ranks: true);
        await using var router = await RouterHost.StartAsync(experts);
        var results = (await router.AskAsync("/v1/rerank", new { model = "bert", query = "hello", documents = new[] { "hello", "world" } })).GetProperty("results");
        Assert.Equal([[101, 7592, 102, 7592, 102], [101, 7592, 102, 2088, 102]], read);
        Assert.Equal([1, 0], results.EnumerateArray().Select(r => r.GetProperty("index").GetInt32()));
        Assert.Equal([0.881, 0.119], results.EnumerateArray().Select(r => Math.Round(r.GetProperty("relevance_score").GetDouble(), 3)));
    }

    [SkippableFact]
    public async Task A_reranker_whose_header_does_not_say_so_gives_scores_to_a_ranking_and_vectors_to_an_embedding()
    {
        ScriptedWorkers experts = null!;
        experts = new("alpha") { OnText = _ => experts.WasAskedRaw ? [3f, 4f] : [2f] };
        experts.PutEncoder("bert", Bert(), ranks: true, alsoEmbeds: true);
        await using var router = await RouterHost.StartAsync(experts);

        var ranking = await router.AskAsync("/v1/rerank", new { model = "bert", query = "hello", documents = new[] { "world" } });
        var embedding = await router.AskAsync("/v1/embeddings", new { model = "bert", input = "hello" });

        Assert.Equal(0.881, ranking.GetProperty("results")[0].GetProperty("relevance_score").GetDouble(), 3);
        Assert.Equal([0.6f, 0.8f], embedding.GetProperty("data")[0].GetProperty("embedding").EnumerateArray().Select(x => x.GetSingle()));
    }

    [Fact]
    public async Task It_has_no_part_in_the_mixture()
    {
        await using var router = await RouterHost.StartToysAsync();
        router.Experts.PutEncoder("encoder", Checkout.Model("unix"));
        await router.ApplyAsync();
        var votes = (await router.AskAsync("/mesh/select", new { text = "x" })).GetProperty("experts").EnumerateArray().Select(e => e.GetProperty("expert").GetString());
        Assert.Equal(["alpha", "beta", "delta", "gamma"], votes.Order());
    }

    private static string Bert() => TestData.Family("bert");
}
