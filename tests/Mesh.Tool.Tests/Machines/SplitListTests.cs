using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Machines;

public sealed class SplitListTests : ServedTests
{
    private const string Stage = """
        {"host":"sam","first_layer":4,"last_layer":11,"memory_bytes":3100000000,"device":"cpu","kernels":"mesh avx2",
         "compute_share":0.4,"link_share":0.1}
        """;

    private const string Experts = $$"""
        {"complete":true,"experts":[
          {"id":"big","state":"ready","loaded":true,"chain":{"stages":[{{Stage}}],"pause":"A stage is replaced."} },
          {"id":"huge","name":"huge","state":"refused","reason":"4 GB are missing.","missing_bytes":4000000000}]}
        """;

    private const string Machines = $$"""
        {"total":1,"governed":false,"machines":[
          {"name":"sam","kind":"worker","state":"ready","trust":"own","hardware":null,"models":[],"model_count":0,"tokens_per_second":null,"sessions":0,"share":0,
           "stages":[{"id":"big","name":"big","stage":{{Stage}},"pause":"A stage is replaced."}]}]}
        """;

    [Theory, InlineData("ps"), InlineData("machines")]
    public async Task The_chain_follows_the_table(string command) => Assert.Contains(
        "big is split:\n  layers 4-11 on sam: 3.1 GB, CPU, kernels mesh avx2, 40 % of a token's time, link 10 %\n"
        + "  Answers are waiting: A stage is replaced.", await OutputAsync(command));

    [Theory, InlineData("ps"), InlineData("list")]
    public async Task A_model_that_waits_says_how_much_is_missing(string command) => Assert.Contains("huge is waiting for memory: 4 GB are missing.", await OutputAsync(command));

    private async Task<string> OutputAsync(string command)
    {
        Server.Instead = request => Results.Text(request.Path == "/mesh/experts" ? Experts : Machines, "application/json");
        var ran = await Cli.RunAsync(command);
        Assert.True(ran.Code == 0, ran.Error);
        return ran.Output.ReplaceLineEndings("\n");
    }
}
