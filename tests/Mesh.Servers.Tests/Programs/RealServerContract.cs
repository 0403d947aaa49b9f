using System.Text;
using Mesh.Contracts.Requests;

namespace Mesh.Servers.Tests.Programs;

/// <summary>What only a real model can show.</summary>
public abstract class RealServerContract(string program) : ServerContract(program)
{
    [SkippableTheory, InlineData(0, null), InlineData(2, null), InlineData(2, "The capital")]
    public async Task Log_probabilities_spell_the_text(int count, string? prompt)
    {
        var (server, ask) = await OpenAsync("chats");
        var events = await server.AllAsync(ask with { MaxTokens = 3, LogProbabilities = count, Prompt = prompt, Messages = prompt is null ? ask.Messages : [] });
        var tokens = events.SelectMany(piece => piece.Tokens ?? []).ToArray();
        Assert.Equal(events.Text(), Encoding.UTF8.GetString([.. tokens.SelectMany(token => token.Bytes)]));
        Assert.All(tokens, token => Assert.Equal(count, token.Top!.Count));
    }

    [SkippableFact]
    public async Task A_seed_of_64_bits_repeats_an_answer()
    {
        var (server, ask) = await OpenAsync("sees");
        await DrawAsync(1);
        Assert.Equal(await DrawAsync(long.MaxValue), await DrawAsync(long.MaxValue));
        Assert.NotEqual(await DrawAsync(1), await DrawAsync(1 + (1L << 32)));

        Task<string> DrawAsync(long seed) => server.TextAsync(ask with { Options = new() { ["seed"] = seed, ["temperature"] = 2 } });
    }

    [SkippableFact]
    public async Task A_full_context_cuts_the_answer()
    {
        var (server, ask) = await OpenAsync("reasons");
        var events = await server.AllAsync(Ask.Greedy(ask.Model, LongText[..950], 5000));
        Assert.True(events[^1].IsCut);
        Assert.InRange(events.Count, 2, 100);
    }

    [SkippableFact]
    public async Task The_keywords_that_are_let_through_are_enforced()
    {
        const string Schema = """
            {"type":"object","required":["a","b","c"],"$defs":{"n":{"type":"integer","minimum":71,"maximum":72}},"properties":{
            "a":{"type":"string","pattern":"^(x|y)\\d{2}\\.[\\w-]$"},"b":{"type":"array","items":{"allOf":[{"$ref":"#/$defs/n"}]},"minItems":2,"maxItems":2},
            "c":{"type":"string","format":"date"},"d":{"description":"Any."},"e":true}}
            """;
        var (server, ask) = await OpenAsync("chats");
        foreach (var request in new[] { ask, ask with { Messages = [], Prompt = "JSON:" } })
            Assert.Matches("""^\{"a":"[xy]\d\d\.[\w-]","b":\[7[12],7[12]\],"c":"\d{4}-""",
                string.Concat((await server.TextAsync(request with { Schema = Schema, MaxTokens = 128 })).Split()));
    }

    [SkippableFact]
    public async Task What_it_would_ignore_is_refused()
    {
        var (server, ask) = await OpenAsync("chats");
        await server.RefusesAsync("tools", ask with { Tools = [Ask.Weather] });
        await server.RefusesAsync("messages", ask.After("Rome.") with { Continues = false });
        await server.RefusesAsync("min_tokens", ask with { Options = new() { ["min_tokens"] = 5 } });
        await Assert.ThrowsAsync<ApiException>(() => server.AllAsync(ask with { Messages = [], Prompt = "a", Suffix = "b" }));
        await Assert.ThrowsAsync<ApiException>(() => server.EmbedAsync(new(ask.Model, ["a"]) { Query = "b" }, default));
    }
}
