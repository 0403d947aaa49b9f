using Mesh.Accounts.Usage;
using Mesh.Tool.Tests.Governance;
using static Router.Api.Tests.Features.Usage.KeyCalls;

namespace Router.Api.Tests.Features.Usage;

public sealed class UsageReportTests(LimitedRouter router) : IClassFixture<LimitedRouter>
{
    [Fact]
    public async Task An_admin_sees_all_and_a_key_only_its_own_even_under_an_earlier_name()
    {
        var old = router.Add(new(), "ann");
        await router.Host.CallAsync(old, Chat, Hi);
        router.Keys.Revoke("ann");
        var ann = router.Add(new(), "ann");
        await router.Host.CallAsync(ann, Chat, Hi + ", 'model': 'duo'");
        await router.Host.CallAsync(router.Admin, Chat, Hi);

        Assert.Equal("duo", Assert.Single(await router.Host.UsageAsync(ann)).Model);
        Assert.Empty(await router.Host.UsageAsync(ann, "key=admin"));
        Assert.Equal(["duo", "mesh"], (await router.Host.UsageAsync(router.Admin, "key=ann")).Select(row => row.Model));
        Assert.Empty(await router.Host.UsageAsync(router.Admin, "from=2020-01-01&to=2020-12-31"));
    }

    [Theory, InlineData("from=yesterday"), InlineData("days=0"), InlineData("from=2020-02-01&to=2020-01-01"), InlineData("format=xml")]
    public async Task A_wrong_query_is_refused(string query) => Assert.Equal(400, (await router.Host.CallAsync(router.Admin, $"/mesh/usage?{query}")).Status);

    [Fact]
    public async Task The_command_prints_a_table_json_and_csv()
    {
        var key = router.Add(new(), "-007");
        var tokens = (await router.Host.CallAsync(key, Chat, Hi)).Tokens;
        var tool = new CommandLine(router.Host.Address.ToString(), router.Data);
        Assert.Matches($@"-007 +mesh +1 +\d+ +\d+ +{tokens}\b", (await tool.RunAsync("usage", "--api-key", key)).Output);
        Assert.Contains("\"key\":\"-007\"", (await tool.RunAsync("usage", "--api-key", key, "--json", "--days", "2")).Output);
        Assert.Matches(@"^day,key,model,requests,prompt_tokens,completion_tokens,user\r?\n[-\d]{10},'-007,mesh,1,\d+,\d+,'-007:\w+\r?\n$",
            (await tool.RunAsync("usage", "--api-key", key, "--csv")).Output);
        Assert.Equal(ExitCode.Usage, (await tool.RunAsync("usage", "--from", "May")).Code);
    }

    [Fact]
    public async Task Callers_without_a_key_are_counted()
    {
        await using var open = await RouterHost.SharedAsync();
        await open.CallAsync("", Chat, Hi + ", 'model': 'gamma'");
        Assert.Contains(await open.UsageAsync("", "model=gamma"), row => row is { Key: null, CompletionTokens: > 0 });
    }

    [Theory]
    [InlineData("ann", "ann"), InlineData("qwen3:0.6b", "qwen3:0.6b"), InlineData("marco2", "marco2"), InlineData("", "")]
    [InlineData("=1+1", "'=1+1"), InlineData("+1", "'+1"), InlineData("-a", "'-a"), InlineData("@SUM(A1)", "'@SUM(A1)")]
    [InlineData("\t=1", "\"'\t=1\""), InlineData("\r=1", "\"'\r=1\""), InlineData("a,\"b\"", "\"a,\"\"b\"\"\"")]
    [InlineData("007", "'007"), InlineData("1e5", "'1e5"), InlineData("3-4", "'3-4"), InlineData("Sept2", "'Sept2"), InlineData("TRUE", "'TRUE")]
    public void A_name_stays_text_in_a_spreadsheet(string name, string cell) => Assert.Equal(cell, UsageCsv.Cell(name));
}
