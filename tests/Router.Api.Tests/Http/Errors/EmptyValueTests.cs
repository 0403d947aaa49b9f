namespace Router.Api.Tests.Http.Errors;

/// <summary>Clients send an empty array, an empty text or null for what their user did not set, and for what a tool did not find.</summary>
public sealed class EmptyValueTests
{
    private const string Hi = """{"role":"user","content":"Hi"}""";

    private const string Called = """{"id":"c","type":"function","function":{"name":"notes","arguments":""}}""";

    [Theory]
    [InlineData("/v1/messages", """{"max_tokens":8,"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":[{"type":"tool_use","id":"t","name":"notes","input":{}}]},{"role":"user","content":[{"type":"tool_result","tool_use_id":"t","content":[]}]}]}""")]
    [InlineData("/v1/messages", """{"max_tokens":8,"system":[],"tools":[],"stop_sequences":[],"mcp_servers":[],"messages":[""" + Hi + "]}")]
    [InlineData("/v1/chat/completions", """{"tools":[],"stop":[],"modalities":[],"logit_bias":{},"messages":[""" + Hi + "]}")]
    [InlineData("/v1/chat/completions", """{"user":"","tools":null,"tool_choice":null,"messages":[""" + Hi + "]}")]
    [InlineData("/v1/chat/completions", """{"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":null,"tool_calls":[""" + Called + """]},{"role":"tool","tool_call_id":"c","content":[]}]}""")]
    [InlineData("/v1/chat/completions", """{"messages":[{"role":"user","content":"Hi"},{"role":"assistant","content":[],"tool_calls":[""" + Called + """]},{"role":"tool","tool_call_id":"c","content":""}]}""")]
    [InlineData("/v1/responses", """{"tools":[],"include":[],"previous_response_id":"","instructions":"","input":"Hi"}""")]
    [InlineData("/v1/responses", """{"input":[{"role":"user","content":"Hi"},{"type":"message","role":"assistant","content":[]},{"type":"function_call","call_id":"c","name":"notes","arguments":""},{"type":"function_call_output","call_id":"c","output":[]}]}""")]
    public async Task They_say_nothing(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        using var answer = await router.PostAsync(path, $$"""{"model":"mesh",{{fields[1..]}}""");
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        var prompt = ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests.Single().Prompt.Span);
        Assert.DoesNotContain("\"arguments\": }", prompt);
    }

    [Theory]
    [InlineData("/v1//chat/completions", "/v1")]
    [InlineData("/v1/v1/chat/completions", "/v1")]
    [InlineData("/v2/chat/completions", "/v1")]
    [InlineData("/v1/v1/messages", "")]
    public async Task A_wrong_base_address_is_answered_with_the_right_one(string path, string right)
    {
        await using var router = await RouterHost.SharedAsync();
        var error = await RouterHost.ErrorAsync(await router.PostAsync(path, $$"""{"model":"mesh","messages":[{{Hi}}]}"""), 404);
        Assert.EndsWith($"The base address for clients is {router.Address.GetLeftPart(UriPartial.Authority)}{right}.", error.GetProperty("message").GetString());
    }
}
