using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Tests.Native;

/// <summary>Alone, since llama.cpp's log goes to the logger of whichever model was loaded last.</summary>
[CollectionDefinition(nameof(GpuDevicesTests), DisableParallelization = true)]
[Collection(nameof(GpuDevicesTests))]
public sealed class GpuDevicesTests
{
    [SkippableFact]
    public async Task Without_a_gpu_the_model_runs_on_the_cpu_and_its_log_says_so_once()
    {
        LlamaLibrary.EnsureLoaded();
        Skip.If(GpuDevices.Lack is null, "This machine has a GPU, and this build uses it.");
        var log = new WarningLog();
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic };
        await using var plain = await LlamaExpert.LoadAsync(spec, new(), log);
        Assert.Empty(log.Warnings);
        await using var expert = await LlamaExpert.LoadAsync(spec with { GpuLayers = -1 }, new(), log);
        Assert.StartsWith("arithmetic.gguf runs on the CPU. ", Assert.Single(log.Warnings));
        Assert.Equal(("cpu", 0, null), (plain.Card.Offload!.Device, plain.Card.Offload.GpuLayers, plain.Card.Offload.Reason));
        int[] prompt = [5, 17, 30, 41];
        Assert.Equal(await new Session(plain).GreedyAsync(prompt, 8), await new Session(expert).GreedyAsync(prompt, 8));
    }

    [SkippableFact]
    public async Task A_model_that_counted_on_a_gpu_is_refused_where_main_memory_cannot_hold_it()
    {
        Skip.If(GpuDevices.Lack is null, "This machine has a GPU, and this build uses it.");
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TestModels.Embedded("unix"), GpuLayers = -1 };

        var fault = await Assert.ThrowsAsync<ModelLoadException>(() => LlamaExpert.LoadAsync(spec, new() { MachineBytes = 1 << 20 }, new WarningLog()));

        Assert.Contains("of main memory, and the machine has 1 MiB", fault.Message);
    }

    private sealed class WarningLog : ILogger
    {
        private readonly ConcurrentQueue<string> _warnings = [];

        public IEnumerable<string> Warnings => _warnings;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            _warnings.Enqueue(formatter(state, exception));
    }
}
