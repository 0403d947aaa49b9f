using System.Text.Json;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>What becomes of parts that are no plain words of a speaker.</summary>
public sealed class TextPartsTests
{
    private const string Chat = "/v1/chat/completions", Responses = "/v1/responses", Messages = "/v1/messages";
    private const string Note = "is left out here: this model reads only text.]", Hi = """{"role":"user","content":"Hi"}""", Yes = """{"role":"assistant","content":"Yes."}""";
    private const string Billing = "x-anthropic-billing-header: cc_version=2.1.358.0b9; cc_entrypoint=sdk-cli; cch=1b2c3;";

    [Theory]
    [InlineData(Chat, $$$"""  "messages":[{"role":"user","content":[{"type":"image_url","image_url":{"url":"data:,"}}]},{{{Yes}}},{{{Hi}}}]  """, Note)]
    [InlineData(Chat, """  "tools":[{"type":"function","function":{"name":"a"}}],"messages":[{"role":"user","content":[{"type":"file"}]}]  """, "is left out")]
    [InlineData(Responses, $$"""  "input":[{"role":"user","content":[{"type":"input_image"}]},{{Hi}}]  """, Note)]
    [InlineData(Responses, $$"""  "input":[{{Hi}},{"type":"function_call_output","call_id":"1","output":[{"type":"input_image"}]}]  """, Note)]
    [InlineData(Messages, $$"""  "messages":[{"role":"user","content":[{"type":"image"},{"type":"document"}]},{{Yes}},{{Hi}}]  """, Note)]
    [InlineData(Messages, """  "messages":[{"role":"user","content":[{"type":"tool_result","tool_use_id":"1","content":[{"type":"image"}]}]}]  """, Note)]
    [InlineData(Messages, """  "messages":[{"role":"user","content":[{"type":"document","source":{"type":"text","data":"The minutes."}}]}]  """, "The minutes.")]
    [InlineData(Messages,
        """  "messages":[{"role":"user","content":[{"type":"tool_result","tool_use_id":"1","content":[{"type":"tool_reference","tool_name":"Grep"}]}]}]  """, "Grep")]
    public async Task An_attachment_does_not_end_a_conversation(string path, string fields, string read) => Assert.Contains(read, await PromptAsync(path, fields));

    [Theory]
    [InlineData(Messages, $$"""  "system":[{"type":"text","text":"{{Billing}}"},{"type":"text","text":"Be brief."}],"messages":[{{Hi}}]  """)]
    [InlineData(Messages, $$"""  "system":"{{Billing}}\nBe brief.","messages":[{{Hi}}]  """)]
    [InlineData(Chat, $$"""  "messages":[{"role":"system","content":"{{Billing}}Be brief."},{{Hi}}]  """)]
    public async Task The_billing_line_of_Claude_Code_is_no_part_of_the_prompt(string path, string fields) =>
        Assert.Equal(ScriptedWorkers.Tokenizer.Decode(ScriptedWorkers.Tokenizer.EncodeChat([new("system", "Be brief."), new("user", "Hi")])), await PromptAsync(path, fields));

    [Fact]
    public async Task A_user_may_ask_about_the_billing_line() =>
        Assert.Contains(Billing, await PromptAsync(Chat, $$"""  "messages":[{"role":"user","content":"{{Billing}}"}]  """));

    private static async Task<string> PromptAsync(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        await router.AskAsync(path, JsonElement.Parse($$"""{"model":"mesh","{{(path == Responses ? "max_output_tokens" : "max_tokens")}}":1,{{fields}}}"""));
        return ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests.Single().Prompt.Span);
    }
}
