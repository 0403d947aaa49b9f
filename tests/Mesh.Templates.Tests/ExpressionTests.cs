using System.Text.Json;
using Mesh.Templates.Refusals;

namespace Mesh.Templates.Tests;

/// <summary>expressions.jsonl has a template a line and what Jinja 3.1 makes of it, with the variables of the first line and the settings of transformers.</summary>
public sealed class ExpressionTests
{
    private static readonly JsonElement[] Lines = [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "expressions.jsonl")).Select(line => JsonElement.Parse(line))];
    private static readonly DateTimeOffset Now = new(2026, 3, 14, 10, 0, 0, TimeSpan.Zero);

    public static TheoryData<int, string> Templates
    {
        get
        {
            var data = new TheoryData<int, string>();
            for (var i = 1; i < Lines.Length; i++)
                data.Add(i, Lines[i].GetProperty("template").GetString()!);
            return data;
        }
    }

    [Theory, MemberData(nameof(Templates))]
    public void It_makes_what_Jinja_makes(int line, string template)
    {
        if (Lines[line].TryGetProperty("expected", out var expected))
            Assert.Equal(expected.GetString(), Render(template));
        else
            Assert.ThrowsAny<TemplateException>(() => Render(template));
    }

    [Theory]
    [InlineData("a\n{% if x %}", "line 2: 'endif' is missing")]
    [InlineData("a\n{{ 1 + }}", "line 2: expected a value, but found '}}'")]
    [InlineData("{% include 'x' %}", "needs other templates")]
    [InlineData("\n\n{{ [1].append(2) }}", "line 3: 'append' would change a list")]
    [InlineData("{{ x|shout }}", "line 1: There is no filter 'shout'")]
    [InlineData("{{ '{'|from_json }}", "line 1: The text is not valid JSON")]
    [InlineData("{{ 'a }}", "string is not closed")]
    [InlineData("\n{{ nobody.name }}", "line 2: 'nobody' is undefined")]
    public void A_fault_names_its_line_and_reason(string template, string said) => Assert.Contains(said, Assert.Throws<TemplateException>(() => Render(template)).Message);

    [Fact]
    public void JSON_in_a_text_can_be_read() => Assert.Equal("{'a': [1, True, None]}", Render("""{{ '{"a": [1, true, null]}' | from_json }}"""));

    [Fact]
    public void What_the_template_refuses_it_refuses_in_its_own_words() =>
        Assert.Equal("Only two turns.", Assert.Throws<ConversationRefusedException>(() => Render("{{ raise_exception('Only two turns.') }}")).Message);

    private static string Render(string template) => JinjaTemplate.Parse(template).Render(Lines[0].GetProperty("variables"), Now);
}
