using System.Globalization;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Tests.Gguf;

/// <summary>The plan beside the buffers that llama.cpp reports. Its log belongs to the process, so these tests run alone.</summary>
[Collection(nameof(CacheShapeTests)), CollectionDefinition(nameof(CacheShapeTests), DisableParallelization = true), Trait("Suite", "Full")]
public sealed partial class CacheShapeTests
{
    private const double MiB = 1 << 20;

    public static TheoryData<string> Families => [.. TodayModels.Families];

    [SkippableTheory, MemberData(nameof(Families))]
    public void The_plan_is_what_llama_cpp_allocates(string family) => AssertPlanned(TodayModels.Path(family));

    [SkippableFact]
    public void Layers_that_read_the_cache_of_another_have_none()
    {
        var path = TodayModels.Path("gemma4");
        using var file = new TemporaryFile().Write(new GgufBytes(path).With("gemma4.attention.shared_kv_layers", 1u));
        var (own, shared) = (Plan(path, new()), Plan(file.Path, new()));
        Assert.True(shared.CacheBytes(4096, 1) < own.CacheBytes(4096, 1));
        Assert.Equal(own.Cache.Layers.SkipLast(1).Append(default), shared.Cache.Layers);
    }

    [Fact]
    public void Layers_that_predict_further_tokens_have_no_cache()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(TestModels.Arithmetic).And("llama.nextn_predict_layers", 1));
        Assert.Equal(Plan(TestModels.Arithmetic, new()).CellBytes / 4 * 3, Plan(file.Path, new()).CellBytes);
    }

    [SkippableTheory, InlineData("gemma4", "gemma4.attention.shared_kv_layers"), InlineData("qwen35", "qwen35.nextn_predict_layers")]
    public void A_header_that_leaves_no_usual_layer_is_refused(string family, string key)
    {
        var good = new GgufBytes(TodayModels.Path(family));
        using var file = new TemporaryFile().Write(good.Values.ContainsKey(key) ? good.With(key, 500u) : good.And(key, 500));
        Assert.Contains(key, Assert.Throws<ModelLoadException>(() => Plan(file.Path, new())).Message);
    }

    [SkippableFact]
    public void A_mixture_may_have_as_many_experts_as_llama_cpp_allows()
    {
        var most = ModelFacts.IsOldBuild() ? 512u : 1024u;
        var good = new GgufBytes(TodayModels.Path("gpt-oss"));
        using var file = new TemporaryFile().Write(good.With("gpt-oss.expert_count", most));
        Assert.Equal("gpt-oss", ModelFacts.Read(GgufFile.Read(file.Path)).Architecture);
        Assert.Throws<ModelLoadException>(() => ModelFacts.Read(GgufFile.Read(file.Write(good.With("gpt-oss.expert_count", most + 1)).Path)));
    }

    /// <summary>The mebibytes are those that llama-fit-params prints.</summary>
    [SkippableTheory, InlineData("gemma4-12b", 992, 2528), InlineData("gemma4-31b", 3760, 11_440), InlineData("qwen35-9b", 1074, 4146)]
    public void A_model_of_real_size_has_the_cache_of_llama_server(string shape, int at32K, int at128K)
    {
        var plan = Plan(TodayModels.Path(shape), new() { MemoryBudget = 64L << 30 });
        Assert.Equal((at32K, at128K), (plan.CacheBytes(32_768, 1) >> 20, plan.CacheBytes(131_072, 1) >> 20));
        Assert.Equal((2048, 1), (plan.FirstCells, plan.FirstSequences));
    }

    /// <summary>The last number is the longest context that fits by the sizes of llama-fit-params, for one sequence.</summary>
    [SkippableTheory]
    [InlineData("gemma4-12b", 12, 131_072), InlineData("gemma4-31b", 24, 80_000), InlineData("qwen35-9b", 12, 214_000), InlineData("qwen35-9b", 24, 262_144)]
    public void A_model_of_real_size_gets_about_the_context_of_llama_server(string shape, long gibibytes, int peer)
    {
        var plan = Plan(TodayModels.Path(shape), new() { MemoryBudget = gibibytes << 30 });
        Assert.InRange(plan.ContextLength, 0.9 * peer, plan.Facts.TrainedContext);
        Assert.True(plan.CacheBytes(plan.ContextLength, 1) + (plan.IsRecurrent ? 2 * plan.StateBytes : 0) <= plan.MaxCacheBytes);
        Assert.True(plan.BytesWith(plan.ContextLength, 1) <= gibibytes << 30);
    }

    [SkippableTheory, InlineData(8), InlineData(12)]
    public void Snapshots_give_way_to_a_long_context_and_drafts_go_on(long gibibytes)
    {
        var plan = Plan(TodayModels.Path("qwen35-9b"), new() { MemoryBudget = gibibytes << 30 });
        var drafted = plan with { HasDrafter = true };
        Assert.True(drafted.RollsBack);
        Assert.Equal(plan.MemoryBytes + RollbackPlan.Snapshots * plan.StateBytes, drafted.MemoryBytes);
        Assert.Equal(plan.CacheBytes(plan.ContextLength, 1), drafted.CacheBytes(plan.ContextLength, 1));
    }

    [Fact]
    public void An_unknown_cache_type_is_refused() =>
        Assert.Contains("CacheType is 'q4_0'; give f16 or q8_0", Assert.Throws<ModelLoadException>(() => Plan(TestModels.Arithmetic, new() { CacheType = "q4_0" })).Message);

    [SkippableFact]
    public async Task Heads_that_cannot_be_quantized_keep_their_precision_and_the_log_says_so()
    {
        var log = new Lines();
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path("glm-4.7-flash") };
        await using var expert = await LlamaExpert.LoadAsync(spec, new() { CacheType = "q8_0" }, log);
        Assert.Equal(CacheShape.F16, expert.Model.Plan.KvType);
        Assert.Contains(log, line => line.Contains("keeps an f16 cache", StringComparison.Ordinal));
        Assert.Equal(4, (await new Session(expert).GreedyAsync([1, 2, 3], 4)).Count);
    }

    private static void AssertPlanned(string path)
    {
        using var model = ModelHandle.Load(path, KernelChoice.For(path));
        foreach (var options in (InferenceOptions[])[new() { Threads = 1 }, new() { Threads = 1, CacheType = "q8_0" }, new() { Deterministic = true }])
        {
            var plan = Plan(path, options) with { HasDrafter = options.CacheType == "q8_0" };
            Assert.Equal((plan.IsExact ? 0 : model.Window, model.IsRecurrent), (plan.Cache.Window, plan.IsRecurrent));
            foreach (var (cells, sequences) in ((int, int)[])[(plan.FirstCells, plan.FirstSequences), (32_768, 1), (32_768, 16)])
            {
                var log = Allocate(model, plan, cells, sequences);
                var (cache, compute) = (Sum(log, "KV") + Sum(log, "RS"), Sum(log, "compute"));
                // The log has two decimals.
                Assert.InRange(plan.CacheBytes(cells, sequences) / MiB, cache - 0.02, cache + 0.02);
                Assert.InRange((plan.BytesWith(cells, sequences) - plan.Facts.VocabularyBytes) / (model.Size + MiB * (cache + compute)), 0.85, 1.15);
            }
        }
    }

    private static Lines Allocate(ModelHandle model, ModelPlan plan, int cells, int sequences)
    {
        var parameters = ContextHandle.DefaultParams() with
        {
            Cells = (uint)cells,
            MaxSequences = (uint)sequences,
            RecurrentSnapshots = (uint)plan.SnapshotsWith(cells, sequences),
            BatchTokens = (uint)plan.BatchTokens,
            MicroBatchTokens = (uint)plan.BatchTokens,
            MaxOutputs = (uint)plan.MostOutputs,
            UnifiedKv = plan.IsExact ? (byte)0 : (byte)1,
            SwaFull = plan.IsExact ? (byte)1 : (byte)0,
            TypeK = plan.KvType,
            TypeV = plan.KvType,
        };
        var log = new Lines();
        LlamaLog.Logger = log;
        using var context = ContextHandle.Create(model, parameters);
        LlamaLog.Logger = null;
        return log;
    }

    private static double Sum(Lines log, string buffer) =>
        log.Select(line => BufferSize().Match(line)).Where(match => match.Groups[1].Value == buffer)
            .Sum(match => double.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture));

    private static ModelPlan Plan(string path, InferenceOptions options) => ModelPlan.Make(new() { Id = ExpertId.Parse("test"), ModelPath = path }, options);

    [GeneratedRegex(@"(\w+) buffer size = +([\d.]+) MiB")]
    private static partial Regex BufferSize();

    private sealed class Lines : System.Collections.Concurrent.ConcurrentQueue<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, exception));
    }
}
