using System.Text.RegularExpressions;
using Mesh.Inference;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Testing;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

/// <summary>Where a mixture of experts lies that is larger than the GPU, by llama.cpp's own log.</summary>
[Trait("Suite", "Full")]
public sealed partial class MixtureTests
{
    [SkippableTheory, InlineData("qwen35moe"), InlineData("gpt-oss")]
    public async Task Attention_and_cache_stay_on_the_GPU_and_only_expert_tensors_leave(string family)
    {
        var (spec, options, log) = (Spec(TodayModels.Path(family)), new InferenceOptions { MaxContext = 2048, MaxSequences = 1 }, new FakeLogger());
        long whole;
        await using (var fitting = await OnGpuAsync(spec, options))
            whole = fitting.Card.Offload!.GpuBytes;

        // The experts of one layer have 0.3 MB.
        await using var gpu = await OnGpuAsync(spec, options with { GpuBudget = whole - 400_000 }, log);

        string[] lines = [.. log.Collector.GetSnapshot().Select(record => record.Message)];
        var offload = gpu.Card.Offload!;
        Assert.Equal((2, false), (offload.CpuExpertLayers, offload.IsWhole));
        Assert.InRange(offload.GpuBytes, 1, whole - 400_000);
        Assert.Contains(lines, line => line.Contains("The expert tensors of 2 layers are in main memory", StringComparison.Ordinal));
        Assert.Equal(
            from block in (int[])[0, 1] from part in (string[])["down", "gate", "up"] select $"blk.{block}.ffn_{part}_exps",
            lines.Select(line => Moved().Match(line)).Where(match => match.Success).Select(match => match.Groups[1].Value).Distinct().Order(StringComparer.Ordinal));
        string[] caches = [.. lines.Select(line => Cache().Match(line)).Where(match => match.Success).Select(match => match.Groups[1].Value)];
        Assert.NotEmpty(caches);
        Assert.All(caches, device => Assert.StartsWith(device, offload.Device));

        // A long batch copies the experts to the GPU, and a single token is computed where they lie.
        await using var cpu = await OnCpuAsync(spec, options);
        using var there = new Chat(gpu);
        using var here = new Chat(cpu);
        foreach (var tokens in (int[][])[[.. Enumerable.Range(0, 48).Select(n => 110 + n * 7 % 20)], [115], [120]])
        {
            var (actual, expected) = ((await there.AddAsync(tokens)).Distributions[0], (await here.AddAsync(tokens)).Distributions[0]);
            foreach (var (id, logProbability) in expected.Ids.ToArray().Zip(expected.LogProbabilities.ToArray()).OrderByDescending(token => token.Second).Take(3))
                Assert.Equal(logProbability, actual.LogProbabilities[actual.Ids.IndexOf(id)], 0.15f);
        }
    }

    [GeneratedRegex(@"tensor (blk\.\d+\.\w+)\..* overridden to (CPU|\w+_Host)")]
    private static partial Regex Moved();

    [GeneratedRegex(@"(\w+) (?:KV|RS) buffer size")]
    private static partial Regex Cache();
}
