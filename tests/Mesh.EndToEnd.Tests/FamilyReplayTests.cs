using System.Diagnostics;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Mesh.Testing.Sidecars;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests;

/// <summary>
/// Ordinary traffic at tiny models of today's families, judged by llama-server with the same file: the same probabilities and tool calls, and no more tokens computed.
/// A family's name must be one of <see cref="TodayModels.Families"/>.
/// </summary>
public sealed class FamilyReplayTests(ITestOutputHelper output)
{
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Full attention, recurrent layers with a mixture of experts, and sliding windows.</summary>
    [SkippableFact, Trait("Suite", "CI")]
    public Task One_family_of_each_kind_answers_as_llama_server() => ReplayAsync(["qwen3", "qwen35moe", "gemma4"], seed: 1);

    [SkippableTheory, InlineData(1), InlineData(2), InlineData(3), Trait("Suite", "Full")]
    public Task Every_family_answers_as_llama_server(int seed) => ReplayAsync(TodayModels.Families, seed);

    private async Task ReplayAsync(string[] families, int seed)
    {
        LlamaServer.SkipIfMissing();
        var models = families.Select(family => TodayModels.Path(family, seed)).ToArray();
        using var data = new TemporaryFolder();
        var port = MeshFixture.FreePort();
        using var host = AppHostProcess.Start(
            [], $"--Mesh:Port={port}", $"--Mesh:Data={data.Path}", $"--Mesh:Models={string.Join(';', models)}", "--Mesh:Sidecar=embedded", "--Mesh:Gpu=off",
            "--Mesh:SelfPrompt:Interval=00:00:00");
        try
        {
            await host.SaysAsync("The mesh is up");
            foreach (var (family, model) in families.Zip(models))
            {
                var (code, table) = await JudgeAsync(port, family, model, seed);
                output.WriteLine(table);
                Assert.True(code == 0, table);
                // The router hides a failed decode by trying again.
                Assert.DoesNotContain(host.Lines, line => line.StartsWith("error", StringComparison.Ordinal));
            }
        }
        finally
        {
            using var stop = Process.Start("sh", ["-c", $"kill {host.Process.Id}"]);
            await host.ExitAsync();
        }
    }

    private static async Task<(int Code, string Table)> JudgeAsync(int meshPort, string family, string model, int seed)
    {
        await using var peer = new LlamaServer(model);
        await peer.ReadyAsync();
        string[] arguments = [$"http://127.0.0.1:{meshPort}", family.Replace('.', '-'), $"http://127.0.0.1:{peer.Client.BaseAddress!.Port}", $"{seed}"];
        await using var replay = new ChildProcess(TestData.Tool("replay"), arguments, Checkout.Root, [], comesBack: false);
        await Eventually.HoldsAsync(() => replay.ExitCode is not null, $"the replay of {family} ends", ReplayTimeout);
        return (replay.ExitCode!.Value, string.Join('\n', replay.Lines));
    }
}
