using Mesh.Governance.Operations;
using Microsoft.AspNetCore.Http;

namespace Mesh.Tool.Tests.Governance.Proposals;

public sealed class PoolOptionTests : ServedTests
{
    private const string Qwen = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

    [Theory]
    [InlineData("qwen", Qwen), InlineData("Qwen3:0.6b", Qwen), InlineData("bbbbbbbbbbbb", Qwen), InlineData("code", null)]
    public async Task A_pool_is_named_by_a_model_or_its_hash(string name, string? family)
    {
        HavePools();
        var hash = await ProposeAsync("phase", "1", "--pool", name);
        Assert.Equal(new SetPhase(1) { Pool = family }, Mesh.State.Proposals[hash].Act.Operation);
        Assert.Equal(family is not null, (await Cli.RunAsync("show", hash)).Output.Contains("bbbbbbbbbbbb (qwen)", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("llama"), InlineData("")]
    public async Task An_unknown_pool_is_not_proposed(string name)
    {
        HavePools();
        var ran = await Cli.RunAsync("propose", "ensemble", "--k", "2", "--pool", name, "--as", "eve", "--reason", "faster");
        Assert.Equal((ExitCode.Usage, true), (ran.Code, ran.Error.Contains("`mesh status`", StringComparison.Ordinal)));
    }

    private void HavePools()
    {
        var phase = new { degraded = false, experts_online = 1, needed = 0 };
        var pools = new[]
        {
            new { family = new string('a', 64), @default = true, experts = new[] { "code" }, phase },
            new { family = Qwen, @default = false, experts = new[] { "qwen" }, phase },
        };
        Server.Instead = request => request.Path.Value switch
        {
            "/mesh/status" => Results.Json(new { pools }),
            "/mesh/pool" when request.Query["model"] == "Qwen3:0.6b" => Results.Json(pools[1]),
            _ => null,
        };
    }
}
