using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Pools.Queueing;

namespace Mesh.Diagnosis.Tests;

/// <summary>Machines, models and the records of their requests. Sizes are GiB, and times are seconds since <see cref="Start"/>.</summary>
internal sealed class ScriptedDay
{
    public const long GiB = 1 << 30, TokenBytes = 128 << 10;

    public DateTimeOffset Start { get; init; } = new(2026, 5, 4, 8, 0, 0, TimeSpan.Zero);

    public Dictionary<string, LayoutMachine> Machines { get; } = [];

    public Dictionary<string, LayoutModel> Models { get; } = [];

    public Dictionary<string, IReadOnlyList<string>> Ensembles { get; } = [];

    public List<RequestRecord> Records { get; } = [];

    public QueueLimits Limits { get; set; } = new(16, 64, TimeSpan.FromMinutes(5), 0.1) { ConcurrentGrows = true };

    public MeshLayout Layout => new(Machines, Models, Ensembles, Limits);

    public WaitQuestion Question => new(Start, Start.AddDays(1));

    public WaitReport Explain(WaitQuestion? question = null) => Diagnoser.Explain(Records, Layout, question ?? Question);

    public ScriptedDay Machine(string name, double budget = 16, double gpu = 0, bool isWorker = false, bool isOwn = true, string? computer = null)
    {
        var memory = new MachineMemory(computer ?? name, (long)(budget * GiB), (long)(gpu * GiB));
        Machines[name] = new(name, memory)
        {
            TakesModels = isOwn,
            Computer = new(null, 8, 32 * GiB, []),
            Worker = isWorker ? new(name, name, Hardware.CpuOnly, memory) : null,
        };
        return this;
    }

    public ScriptedDay Model(string name, string machine, double size = 4, double? keepAlive = null, Offload? offload = null)
    {
        var (id, bytes, memory) = (ExpertId.Parse(name), (long)(size * GiB), Machines[machine].Memory);
        var card = new ModelCard
        {
            Name = name,
            ModelPath = $"/models/{name}.gguf",
            TokenizerFingerprint = "",
            VocabularySize = 1000,
            ContextLength = 131_072,
            Parameters = bytes,
            MemoryBytes = bytes,
            GpuBytes = memory.GpuBytes > 0 ? bytes : 0,
            ReservedTokens = 2048,
            BytesPerToken = TokenBytes,
            SmallCacheSaving = TokenBytes * 15 / 32,
            TokensPerSecond = 20,
            PromptTokensPerSecond = 200,
            Threads = 4,
            Offload = offload,
        };
        var status = new ExpertStatus { Id = id, State = ExpertState.Ready, Model = card, Memory = memory, TakesTuning = true };
        Models[name] = new(
            new() { Id = id, ModelPath = card.ModelPath }, name, name,
            [new(machine, status, keepAlive is { } time ? TimeSpan.FromSeconds(time) : null)]);
        return this;
    }

    /// <summary>Unless it is changed, it reads 200 tokens in 1 s, and writes 80 in 4 s.</summary>
    public ScriptedDay Ask(string model, double at, Func<RequestRecord, RequestRecord>? change = null, Func<ReplicaWork, ReplicaWork>? work = null)
    {
        var works = (Ensembles.GetValueOrDefault(model) ?? [model])
            .Select(one => new ReplicaWork(one, one, Models[one].Replicas[0].Machine) { Tokens = 80 });
        var record = new RequestRecord($"chatcmpl-{Records.Count}", Start.AddSeconds(at), model)
        {
            Number = Records.Count + 1,
            PromptTokens = 200,
            CompletionTokens = 80,
            ReadSeconds = 1,
            WriteSeconds = 4,
            Replicas = [.. works.Select(work ?? (same => same))],
        };
        Records.Add(change?.Invoke(record) ?? record);
        return this;
    }

    /// <summary>Twelve requests, five minutes apart.</summary>
    public ScriptedDay AskOften(string model, Func<RequestRecord, RequestRecord>? change = null, Func<ReplicaWork, ReplicaWork>? work = null) =>
        Enumerable.Range(0, 12).Aggregate(this, (day, i) => day.Ask(model, 300 * i, change, work));

    /// <summary>Twelve requests in turns, each after a load of 10 s.</summary>
    public ScriptedDay Swap(string one, string other, int tokens = 200) => Enumerable.Range(0, 12).Aggregate(this, (day, i) => day.Ask(
        i % 2 == 0 ? one : other, 60 * i, record => record with { LoadSeconds = 10, PromptTokens = tokens },
        work => i < 2 ? work with { Load = LoadReason.First } : work with { Load = LoadReason.Evicted, EvictedBy = i % 2 == 0 ? other : one }));

    /// <summary>Three times six requests at once, which take four times as long.</summary>
    public ScriptedDay Crowd(string model) => Enumerable.Range(0, 18).Aggregate(this, (day, i) =>
        day.Ask(model, 60 * (i / 6), record => record with { ReadSeconds = 4, WriteSeconds = 16 }));
}
