using System.Text.Json;
using CsCheck;
using Mesh.Templates.Refusals;

namespace Mesh.Templates.Tests;

/// <summary>A model file may come from anybody: whatever its template says, it ends soon, and with a reason.</summary>
public sealed class HostileTests
{
    private static readonly string[] Words =
    [
        "{{", "}}", "{%", "%}", "{#", "#}", "-%}", "{%-", " if ", " endif ", " for ", " in ", " endfor ", " set ", " macro ", " endmacro ", " else ", " call ", " endcall ", "x", "loop", "range(3)", "(", ")", "[", "]",
        "{", "}", ":", ",", ".", "|", "~", "+", "-", "*", "**", "//", "%", "=", "==", " is ", " not ", " and ", " none ", "'a'", "\"", "1", "2.5", "99", " raw ", " endraw ", "\n", " ", "tojson", "join", "map", "é",
    ];

    [Theory]
    [InlineData("{% for i in range(1000000000) %}x{% endfor %}", "more than")]
    [InlineData("{% for i in range(30000) %}{% for j in range(30000) %}{% endfor %}{% endfor %}", "more than")]
    [InlineData("{{ 'abc' * 1000000000 }}", "more than")]
    [InlineData("{{ [0] * 9223372036854775807 }}", "more than")]
    [InlineData("{% set ns = namespace(x='ab') %}{% for i in range(64) %}{% set ns.x = ns.x + ns.x %}{% endfor %}", "more than")]
    [InlineData("{% set ns = namespace(x=[1]) %}{% for i in range(64) %}{% set ns.x = [ns.x, ns.x] %}{% endfor %}{{ ns.x }}", "more than")]
    [InlineData("{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}", "more than")]
    [InlineData("{{ '%999999999d' % 1 }}", "wider than")]
    [InlineData("{{ 'a'|center(999999999999) }}", "more than")]
    [InlineData("{{ 9 ** 99 }}", "too large")]
    [InlineData("{{ 1 // 0 }}", "Division by zero")]
    [InlineData("{{ [1]|tojson(indent=999999999) }}", "")]
    public void What_would_never_end_ends(string template, string said)
    {
        var fault = Record.Exception(() => Render(template));
        Assert.True(fault is null or TemplateException, $"{fault}");
        Assert.Contains(said, fault?.Message ?? "");
    }

    [Theory]
    [InlineData("(", ")"), InlineData("[", "]"), InlineData("not ", ""), InlineData("-", ""), InlineData("x[", "]"), InlineData("{1:", "}"), InlineData("1 if x else ", ""), InlineData("1 + ", ""), InlineData("1 if ", "")]
    public void What_is_nested_too_deeply_is_refused(string open, string close) =>
        Assert.Throws<TemplateException>(() => Render("{{ " + string.Concat(Enumerable.Repeat(open, 50_000)) + "x" + string.Concat(Enumerable.Repeat(close, 50_000)) + " }}"));

    [Fact]
    public void Blocks_that_are_nested_too_deeply_are_refused() =>
        Assert.Throws<TemplateException>(() => JinjaTemplate.Parse(string.Concat(Enumerable.Repeat("{% if x %}", 10_000))));

    [Fact]
    public void Whatever_a_template_is_made_of_it_renders_or_says_why() => Gen.Int[0, Words.Length - 1].Select(i => Words[i]).Array[1, 25].Sample(words =>
    {
        try
        {
            Render(string.Concat(words));
        }
        catch (TemplateException)
        {
        }
    }, iter: 20_000);

    [Fact]
    public void A_rendering_can_be_given_up()
    {
        using var gone = new CancellationTokenSource();
        gone.Cancel();
        Assert.ThrowsAny<OperationCanceledException>(() => JinjaTemplate.Parse("{% for i in range(99999) %}{% endfor %}").Render(JsonElement.Parse("{}"), DateTimeOffset.UnixEpoch, gone.Token));
    }

    private static string Render(string template) => JinjaTemplate.Parse(template).Render(JsonElement.Parse("""{"x":[1,"a",{"b":null}]}"""), DateTimeOffset.UnixEpoch);
}
