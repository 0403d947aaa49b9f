using Mesh.Contracts.Records;
using Mesh.Testing;
using Router.Api.Tests.Serving;

namespace Router.Api.Tests.Features.Requests;

[Trait("Suite", "CI")]
public sealed class RealRecordTests
{
    /// <summary>Only with a small cache do the tiny models keep prompts.</summary>
    private const string SmallCache = "--Mesh:Inference:CacheBytes=4194304";

    private static readonly string Rules = string.Concat(Enumerable.Range(0, 14).Select(i => $"Rule {i * 37}: keep zebra {i} apart. "));

    [Fact]
    public async Task Loads_and_cache_misses_have_their_reasons_and_no_text_is_stored()
    {
        using var data = new TemporaryFolder();
        var models = $"{Checkout.Model("code")};{Checkout.Model("unix")}";
        long bytes;
        await using (var roomy = await WholeRouter.StartAsync(models, SmallCache))
        {
            await roomy.ReachesAsync("ready ready");
            bytes = (await roomy.ExpertsAsync())[0].GetProperty("model").GetProperty("memory_bytes").GetInt64();
        }
        await using var mesh = await WholeRouter.StartAsync(
            models, SmallCache, $"--Mesh:Worker:MemoryBudget={bytes * 3 / 2}", $"--Mesh:Data={data.Path}");
        await mesh.ReachesAsync("ready unloaded");

        Assert.Equal((null, null, MissReason.New), await AskAsync("code", "9:59"));
        Assert.Equal((null, null, null), await AskAsync("code", "9:59"));
        Assert.Equal((null, null, MissReason.StartChanged), await AskAsync("code", "10:00"));
        Assert.Equal((LoadReason.First, null, MissReason.New), await AskAsync("unix", "10:00"));
        Assert.Equal((LoadReason.Evicted, "unix", MissReason.Unloaded), await AskAsync("code", "10:00", keepAlive: 0));
        await mesh.ReachesAsync("unloaded unloaded");
        Assert.True(await mesh.Client.RecordOfAsync(new { model = "code", prompt = Enumerable.Repeat(40, 5000) })
            is { Outcome: RequestOutcome.Refused, Error: "context_length_exceeded", PromptTokens: 5000 });
        Assert.Equal((LoadReason.Expired, null, MissReason.Unloaded), await AskAsync("code", "10:00"));

        var answer = await mesh.AskAsync("/v1/completions", new { model = "code", prompt = Rules, ignore_eos = true, cache_prompt = false });
        Assert.Equal(MissReason.Off, (await mesh.Client.RecordsAsync()).Requests[0].CacheMiss?.Reason);
        var stored = State.TestStore.TextOf(Path.Combine(data.Path, "nodes"), "mesh.db*");
        Assert.Contains(answer.GetProperty("id").GetString()!, stored);
        Assert.DoesNotContain("zebra", stored);
        Assert.DoesNotContain(answer.GetProperty("choices")[0].GetProperty("text").GetRawText()[1..^1], stored);

        async Task<(LoadReason?, string?, MissReason?)> AskAsync(string model, string clock, int? keepAlive = null)
        {
            object[] messages = [new { role = "system", content = $"It is {clock}. {Rules}" }, new { role = "user", content = "Hi" }];
            var record = await mesh.Client.RecordOfAsync(
                new { model, messages, max_tokens = 2, keep_alive = keepAlive, prompt_cache_retention = "in_memory" }, "/v1/chat/completions");
            Assert.Equal(keepAlive, record.KeepAliveSeconds);
            var work = Assert.Single(record.Replicas);
            Assert.True(work is { Gpu: null, AgreedTokens: null, Tokens: > 0, Machine.Length: > 0 }, $"{record} {work}");
            return (work.Load, work.EvictedBy, record.CacheMiss?.Reason);
        }
    }

    [Fact]
    public async Task Copies_of_one_model_always_agree_with_their_mix_and_another_model_does_not()
    {
        using var folder = new TemporaryFolder();
        var copy = Path.Combine(folder.Path, "copy.gguf");
        File.Copy(Checkout.Model("code"), copy);
        await using var mesh = await WholeRouter.StartAsync($"{Checkout.Model("code")};{copy};{Checkout.Model("scripture")}");
        await mesh.ReachesAsync("ready ready ready");
        foreach (var (temperature, speculation) in ((double, int)[])[(0, 0), (0, 4), (1.2, 0), (1.2, 4)])
        {
            Assert.Equal([(48, 48), (48, 48)], await MixAsync("copy"));
            Assert.True(await MixAsync("scripture") is [(48, >= 46), (48, < 40)]);

            async Task<(int, int?)[]> MixAsync(string other)
            {
                var record = await mesh.Client.RecordOfAsync(new
                {
                    prompt = string.Concat(Enumerable.Repeat("    def name(self):\n        return self._name\n\n", 4)),
                    max_tokens = 48,
                    ignore_eos = true,
                    seed = 1,
                    temperature,
                    mesh = new { experts = (string[])["code", other], speculation, gate = "evidence", deterministic = true },
                });
                Assert.Equal(MissReason.NoCache, record.CacheMiss?.Reason);
                return [.. record.Replicas.OrderBy(work => work.Expert).Select(work => (work.Tokens, work.AgreedTokens))];
            }
        }
    }
}
