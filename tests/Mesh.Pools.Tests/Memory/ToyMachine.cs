using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Pools.Tests.Memory;

/// <summary>A machine whose worker does what it is told when the test says so. Each token beyond the first 10 takes a byte.</summary>
internal sealed class ToyMachine : IDisposable
{
    private readonly Dictionary<string, (Resident Resident, ExpertStatus Status)> _experts = [];

    public ToyMachine(long budget, params (string Name, long Bytes)[] experts)
    {
        (Memory, Residency) = (new("here", budget), new(Time));
        foreach (var (name, bytes) in experts)
            Add(name, bytes);
    }

    public FakeTimeProvider Time { get; } = new();

    public Residency Residency { get; }

    public MachineMemory Memory { get; }

    /// <summary>The names of the loaded experts, with a space between them.</summary>
    public string Loaded => string.Join(' ', _experts.Where(e => e.Value.Status.State == ExpertState.Ready).Select(e => e.Key));

    public long LoadedBytes => _experts.Values.Where(e => e.Status.State == ExpertState.Ready).Sum(e => e.Status.Model!.MemoryBytes);

    public ExpertStatus this[string name] => _experts[name].Status;

    public Resident ResidentOf(string name) => _experts[name].Resident;

    public void Add(string name, long bytes, TimeSpan? keepAlive = null, Func<ExpertStatus, ExpertStatus>? change = null, ExpertId? replicaOf = null)
    {
        var card = new ModelCard
        {
            Name = name,
            ModelPath = name,
            TokenizerFingerprint = "",
            VocabularySize = 2,
            ContextLength = 60,
            Parameters = 1,
            MemoryBytes = bytes,
            ReservedTokens = 10,
            BytesPerToken = 1,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        };
        var status = new ExpertStatus { Id = ExpertId.Parse(name), State = ExpertState.Unloaded, Model = card, Memory = Memory, Worker = "worker" };
        _experts[name] = (Residency.Add(status.Id, keepAlive, replicaOf), status);
        Report(name, change ?? (same => same));
    }

    public void Report(string name, Func<ExpertStatus, ExpertStatus> change)
    {
        var (resident, status) = _experts[name] = (_experts[name].Resident, change(this[name]));
        resident.Report(status);
    }

    public Hold Ask(string names, long tokens = 1, TimeSpan? keepAlive = null) => Residency.Hold(names.Split(' ').Select(ExpertId.Parse), tokens, keepAlive);

    /// <summary>A whole request, after which a second passes.</summary>
    public void Use(string names, long tokens = 1, TimeSpan? keepAlive = null)
    {
        using (var hold = Ask(names, tokens, keepAlive))
        {
            Work();
            Assert.True(hold.IsGranted);
        }
        Time.Advance(TimeSpan.FromSeconds(1));
        Work();
    }

    /// <summary>Loads and unloads until there is nothing to do.</summary>
    public void Work()
    {
        while (_experts.Keys.ToArray().Any(Step))
        {
        }
    }

    /// <returns>Whether there was something to do for that expert.</returns>
    public bool Step(string name)
    {
        var (resident, status) = _experts[name];
        if (resident.IsLeaving)
            Report(name, e => e with { State = ExpertState.Unloaded, UsedBytes = 0 });
        else if (status.State == ExpertState.Unloaded && resident.TryBeginLoad())
            Report(name, e => e with { State = ExpertState.Ready });
        else
            return false;
        return true;
    }

    public void Dispose() => Residency.Dispose();
}
