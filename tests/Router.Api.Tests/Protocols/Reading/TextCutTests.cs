using System.Text.Json;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Router.Api.Protocols.Reading;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>Texts to embed or rank that are too long. The JSON has single quotes, and # is such a text.</summary>
public sealed class TextCutTests
{
    private const string Rerank = "/v1/rerank", Ranking = "'query':'a','documents':['a','#']";
    private static readonly string Long = string.Join(' ', Enumerable.Range(0, 900));

    [Theory]
    [InlineData(Rerank, Ranking + ",'truncate':true", 512), InlineData(Rerank, Ranking + ",'truncate':'END'", 512)]
    [InlineData(Rerank, Ranking + ",'truncate_prompt_tokens':-1", 512), InlineData(Rerank, Ranking + ",'truncate_prompt_tokens':20", 20)]
    [InlineData(Rerank, Ranking + ",'max_tokens_per_doc':4096", 512), InlineData(Rerank, Ranking + ",'truncation':true", 512)]
    [InlineData("/v1/embeddings", "'input':['a','a','#'],'truncate_prompt_tokens':20", 20)]
    public async Task A_long_text_is_cut_on_request(string path, string fields, int tokens)
    {
        await using var router = await RouterHost.SharedAsync();
        var (body, ignored) = await router.SendAsync(path, fields.Replace("#", Long));
        var others = 2 * ScriptedWorkers.Tokenizer.Encode("a", addSpecial: true).Length;
        Assert.Equal((tokens + others, ""), (JsonElement.Parse(body).GetProperty("usage").GetProperty("total_tokens").GetInt32(), ignored));
    }

    [Theory]
    [InlineData(Rerank, Ranking, "documents[1]"), InlineData(Rerank, "'query':'a','texts':['#'],'truncate':'false'", "texts[0]")]
    [InlineData("/v1/embeddings", "'input':['a','b','#']", "input[2]"), InlineData("/embedding", "'content':['a','#']", "content[1]")]
    [InlineData("/api/embed", "'model':'mesh','input':['a','#'],'truncate':false", "input[1]")]
    public async Task Otherwise_the_error_names_it(string path, string fields, string named)
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await router.PostAsync(path, $"{{{fields.Replace("#", Long).Replace('\'', '"')}}}");
        Assert.Equal(400, (int)response.StatusCode);
        Assert.Contains(named, await response.Content.ReadAsStringAsync());
    }

    [SkippableFact]
    public void The_markup_of_an_encoder_stays_and_a_short_query_too()
    {
        var path = TestData.Family("bert");
        using var bert = ModelTokenizer.Load(path);
        const string Six = "a b c d e f";
        Assert.Equal(bert.Encode("a b", addSpecial: true), new TextCut().Apply(bert.Encode(Six, addSpecial: true), bert, 4));
        Assert.Equal(bert.Encode("e f", addSpecial: true), new TextCut(4, KeepsEnd: true).Apply(bert.Encode(Six, addSpecial: true), bert, 99));
        Assert.Equal(bert.EncodePair("x", "a b c d"), new TextCut().ApplyToPair(bert.EncodePair("x", Six), "x", Six, bert, 8));
        Assert.Equal(bert.EncodePair("x", "c d e f"), new TextCut(KeepsEnd: true).ApplyToPair(bert.EncodePair("x", Six), "x", Six, bert, 8));
        Assert.Equal(bert.EncodePair("a b", "a b c"), new TextCut().ApplyToPair(bert.EncodePair(Six, Six), Six, Six, bert, 8));
        Assert.Equal(bert.EncodePair(Six, "a b"), new TextCut { MaxDocumentTokens = 2 }.ApplyToPair(bert.EncodePair(Six, Six), Six, Six, bert, 99));
    }
}
