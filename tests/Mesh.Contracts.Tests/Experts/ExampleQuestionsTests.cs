using System.Text.Json;
using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Tests.Experts;

public sealed class ExampleQuestionsTests
{
    [Fact]
    public void Each_question_becomes_one_line_and_lists_compare_by_their_questions()
    {
        var examples = ExampleQuestions.OrNull([" What\r\nis  it? ", "b", "c", "d", "e"])!;
        Assert.Equal("What is it?", examples[0]);
        Assert.True(examples.Equals(JsonSerializer.Deserialize<ExampleQuestions>(JsonSerializer.Serialize(examples))));
    }

    [Fact]
    public void A_refusal_names_the_cause()
    {
        Assert.Equal("has 4 questions; it must have 5 to 20.", Fault());
        Assert.Equal("has 21 questions; it must have 5 to 20.", Fault([.. Enumerable.Range(0, 17).Select(i => $"{i}")]));
        Assert.All([" ", null], empty => Assert.Equal("has an empty question (number 5).", Fault([empty])));
        Assert.Equal("has the same question twice (numbers 2 and 5).", Fault(" B"));
        Assert.Equal("has a question of 501 characters (number 5); the limit is 500.", Fault(new string('x', 501)));
        Assert.All(["\e[2J", "\ud800"], text => Assert.Contains("control character or invalid Unicode", Fault(text)));
        Assert.Null(Fault(new string('x', 498) + "😀"));

        static string? Fault(params string?[] more) => ExampleQuestions.TryCreate(["a", "b", "c", "d", .. more], out _, out var fault) ? null : fault;
    }

    [Theory]
    [InlineData("7"), InlineData("{\"a\": []}"), InlineData("[\"a\"]"), InlineData("[1, 2, 3, 4, 5]"), InlineData("[\"a\", \"b\", \"c\", \"d\", \"\\ud800\"]")]
    public void An_invalid_claim_is_dropped_and_the_rest_is_read(string claim) =>
        Assert.Equal(new(null, 3), JsonSerializer.Deserialize<Claim>($$"""{"Examples": {{claim}}, "After": 3}"""));

    private sealed record Claim(ExampleQuestions? Examples, int After);
}
