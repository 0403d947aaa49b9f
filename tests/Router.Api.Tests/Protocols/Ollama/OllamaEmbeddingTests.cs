using System.Text.Json;
using Mesh.Testing;

namespace Router.Api.Tests.Protocols.Ollama;

public sealed class OllamaEmbeddingTests
{
    [Fact]
    public async Task A_long_text_is_cut_unless_the_request_forbids_it()
    {
        await using var router = await RouterHost.SharedAsync();
        var text = string.Join(' ', Enumerable.Range(0, 600));
        Assert.Equal("512", (await router.Client.OneAsync("embed", $"{{'model':'alpha','input':'{text}'}}")).Text("prompt_eval_count"));
        Assert.Contains("exceeds the context length", await router.Client.CurlAsync("embed", $"{{'model':'alpha','input':'{text}','truncate':false}}").RefusalAsync(400));
    }

    [Theory]
    [InlineData("/api/embeddings", "nomic", 2, true), InlineData("/api/embed", "nomic", 2, false), InlineData("/api/embeddings", "alpha", 2, false)]
    [InlineData("/embedding", "alpha", -1, true), InlineData("/v1/embeddings", "nomic", 2, false)]
    public async Task Vectors_are_raw_where_the_replaced_server_leaves_them_so(string path, string model, int norm, bool isRaw)
    {
        await using var router = await RouterHost.StartAsync();
        router.Experts.PutEncoder("nomic", Checkout.Model("unix"), weights: new("1", 1, default, "nomic-bert", "") { HasRawEmbeddings = true });
        await router.ApplyAsync();
        await router.AskAsync(path, new { model, prompt = "a", input = "a", embd_normalize = norm });
        Assert.Equal(isRaw, router.Experts.WasAskedRaw);
    }

    [Fact]
    public async Task Fewer_dimensions_are_normalised_again_and_no_input_gives_no_vector()
    {
        await using var router = await RouterHost.StartAsync();
        router.Experts.OnText = _ => [0.3f, 0.4f, 0.866f];
        var vectors = (await router.Client.OneAsync("embed", "{'model':'alpha','input':['a',''],'dimensions':2}")).GetProperty("embeddings").Deserialize<double[][]>()!;
        Assert.Equal([0.6, 0.8, 0.6, 0.8], vectors.SelectMany(vector => vector).Select(value => Math.Round(value, 3)));
        Assert.Equal("[]", (await router.Client.OneAsync("embed", "{'model':'alpha','input':''}")).Text("embeddings"));
        Assert.Equal("""{"embedding":[0.3,0.4,0.866]}""", (await router.Client.OneAsync("embeddings", "{'model':'alpha','prompt':'a'}")).GetRawText());
    }
}
