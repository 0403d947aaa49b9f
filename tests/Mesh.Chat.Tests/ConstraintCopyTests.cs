using System.Text.Json;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Chat.Tests;

public sealed class ConstraintCopyTests
{
    private const string Schema = """{"type":"object","properties":{"city":{"type":"string"},"days":{"type":"integer"}},"required":["city","days"]}""";
    private const string Json = """{"city": "Oslo", "days": 12}""";
    private const string Call = $"<tool_call>\n{{\"name\": \"plan\", \"arguments\": {Json}}}\n</tool_call>";
    private const string Thought = "<think>\nIt is cold there, and dark.\n</think>\n\n";

    [SkippableTheory]
    [InlineData("schema", Json), InlineData("schema thinks", Thought + Json), InlineData("schema thinks", Json)]
    [InlineData("tools", "Well. " + Call), InlineData("tools thinks", Thought + Call), InlineData("tools thinks budget", Thought + Call)]
    [InlineData("tools text", "Well. " + Call), InlineData("thinks budget", Thought + "Yes."), InlineData("late", "It is cold there, and dark.")]
    public void A_copy_forgets_its_guesses_and_allows_what_the_original_does(string kind, string answer)
    {
        using var tokenizer = ModelTokenizer.Load(Checkout.Model("generalist"), SharedTemplates.Read("qwen3"));
        var (source, meant) = (Source(tokenizer, kind), tokenizer.Encode(answer, parseSpecial: true));
        int[] probes = [.. tokenizer.Encode(Thought + Call, parseSpecial: true).Concat(meant).Concat(tokenizer.EndTokens).Distinct()];
        for (var seed = 0; seed < 4; seed++)
        {
            var random = new Random(seed);
            var (original, copy, plain) = (source.Begin()!, source.Begin()!, source.Begin()!);
            for (var at = 0; at < meant.Length; at++)
            {
                // Guesses that are right for a while cross the marks.
                var right = random.Next(30);
                for (var i = 0; i < right + 3; i++)
                    if (Next(copy, i < right && at + i < meant.Length ? meant[at + i] : probes[random.Next(probes.Length)]) is { } guess)
                        copy.Accept(guess);
                Assert.True(original.TryCopyTo(copy));
                var before = GC.GetAllocatedBytesForCurrentThread();
                original.TryCopyTo(copy);
                Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

                // The copy takes the original's place, so whatever it lacks shows later.
                (original, copy) = (copy, original);
                Assert.Equal(probes.Where(plain.Allows), probes.Where(original.Allows));
                if (Next(plain, meant[at]) is not { } token)
                    break;
                Array.ForEach([original, copy, plain], constraint => constraint.Accept(token));
            }
        }

        int? Next(ITokenConstraint constraint, int wanted) =>
            (constraint.Allows(wanted) ? wanted : constraint.Propose() is [var first, ..] ? first : -1) is >= 0 and var token
            && !tokenizer.EndTokens.Contains(token) ? token : null;
    }

    private static AnswerConstraint Source(ModelTokenizer tokenizer, string kind)
    {
        var schema = JsonElement.Parse(Schema);
        var tools = JsonSerializer.SerializeToElement(new { tools = new[] { new { type = "function", function = new { name = "plan", parameters = schema } } } });
        var form = AnswerForm.Of(
            kind.Contains("schema") ? OutputFormat.OfSchema(schema, "schema", false) : null, kind.Contains("tools") ? ToolSet.Read(new JsonFields(tools)) : null);
        form = (kind.Contains("text") ? form.WithoutCalls() : form) with { ThoughtBudget = kind.Contains("budget") ? 8 : null };
        return new(tokenizer, form, kind.Contains("thinks") ? new(MarkTokens.Of(tokenizer)!, IsOpen: false) : null, 120, kind == "late" ? 5 : 0);
    }
}
