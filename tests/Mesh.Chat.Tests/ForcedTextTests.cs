using System.Text.Json;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Chat.Tests;

public sealed class ForcedTextTests
{
    private static readonly JsonElement Schema = JsonElement.Parse("""
        {"type": "object", "required": ["first_name", "age", "is_member"], "additionalProperties": false,
         "properties": {"first_name": {"type": "string"}, "age": {"type": "integer"}, "is_member": {"type": "boolean"}}}
        """);

    [Theory]
    [InlineData("", "{\"first_name\": \"")]
    [InlineData("{\"first_name\": \"Ann,", "")]
    [InlineData("{\"first_name\": \"Ann\"", ", \"age\": ")]
    [InlineData("{\"first_name\":\"Ann\",\"age\":4,", "\"is_member\":")]
    [InlineData("{\n  \"first_name\": \"Ann\",", "\n  \"age\": ")]
    [InlineData("{\"first_name\": \"Ann\", \"age\": 4", "")]
    [InlineData("{\"first_name\": \"Ann\", \"age\": 4,", " \"is_member\":")]
    [InlineData("{\"first_name\": \"Ann\", \"age\": 4, \"is_member\": t", "rue}")]
    public void Keys_and_punctuation_come_with_the_white_space_so_far_in_their_usual_tokens(string written, string forced)
    {
        var constraint = After(AnswerForm.Of(OutputFormat.OfSchema(Schema, "schema", false)).Constrain(TinyModel.Tokenizer, null, 1000)!, TinyModel.Tokenizer, written);
        Assert.Equal(forced, TinyModel.Tokenizer.Decode(constraint.Forced()));
        Assert.Equal(TinyModel.Tokenizer.Encode(forced), constraint.Forced().ToArray());
        var before = GC.GetAllocatedBytesForCurrentThread();
        constraint.Forced();
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [SkippableTheory]
    [InlineData("qwen3", "Well.", "")]
    [InlineData("qwen3", "<think>\n<tool_call>", "")]
    [InlineData("qwen3", "<think>\nHm.\n</think>\n\n<tool_call>", "\n{\"name\": \"add\", \"arguments\": {\"first_name\": \"")]
    [InlineData("qwen3-coder", "<tool_call>", "\n<function=add>\n<parameter=first_name>\n")]
    [InlineData("gemma4", "<|tool_call>", "call:add{")]
    public void A_call_is_foreseen_up_to_its_first_value(string template, string written, string forced)
    {
        using var tokenizer = ModelTokenizer.Load(Checkout.Model("generalist"), SharedTemplates.Read(template));
        var body = JsonSerializer.SerializeToElement(new { tools = new[] { new { type = "function", function = new { name = "add", parameters = Schema } } } });
        var thoughts = MarkTokens.Of(tokenizer) is { } marks ? new ThoughtStart(marks, IsOpen: false) : null;
        var constraint = new AnswerForm(Tools: ToolSet.Read(new JsonFields(body))).Constrain(tokenizer, thoughts, 1000)!;
        Assert.Equal(forced, tokenizer.DecodeWhole(After(constraint, tokenizer, written).Forced()));
    }

    private static ITokenConstraint After(ITokenConstraint constraint, ModelTokenizer tokenizer, string written)
    {
        foreach (var token in tokenizer.Encode(written, parseSpecial: true))
        {
            Assert.True(constraint.Allows(token));
            constraint.Accept(token);
        }
        return constraint;
    }
}
