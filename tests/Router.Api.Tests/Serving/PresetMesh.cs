using Mesh.Contracts.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Inference.Experts;
using Mesh.Pools.Questions;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Serving;

/// <summary>
/// The real SmolLM2 with the gate that ships and three of its adapters, in this process. The chemistry adapter is called "elements", which the gate does not know.
/// </summary>
public class PresetMesh : IAsyncLifetime
{
    private static readonly string Base = TestData.PathOf(TestData.SmolLm);
    private static readonly string Folder = Path.Combine(Checkout.Root, "models", "smollm2");

    private readonly List<LlamaExpert> _loaded = [];
    private RouterHost? _router;

    internal RouterHost Router
    {
        get
        {
            Skip.If(_router is null, TestData.Missing(TestData.SmolLm));
            return _router!;
        }
    }

    /// <summary>The setting that says where the reader's probes come from.</summary>
    protected virtual string ProbeSetting => $"--Mesh:GateFile={Path.Combine(Folder, "gate.json")}";

    public async Task InitializeAsync()
    {
        if (!File.Exists(Base))
            return;
        var experts = new ScriptedWorkers();
        foreach (var (name, adapter) in new[] { ("base", null), ("arithmetic", "arithmetic"), ("geography", "geography"), ("elements", "chemistry") })
        {
            var spec = new ExpertSpec
            {
                Id = ExpertId.Parse(name),
                ModelPath = Base,
                Adapters = adapter is null ? [] : [new(Path.Combine(Folder, adapter + ".gguf"))],
                Threads = 1,
                ContextLength = 512,
            };
            _loaded.Add(await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance));
            experts.Put(_loaded[^1]);
        }
        _router = await RouterHost.StartToysAsync(
            experts, settings: [ProbeSetting, "--Mesh:Router:QuestionTimeout=00:01:00", "--Mesh:Ensemble:TokenTimeout=00:02:00"]);
    }

    /// <returns>Who answers each part of the last message.</returns>
    internal async Task<string> LeadersAsync(params string[] messages) => string.Join(' ', (await ReadAsync(messages)).Select(part => part.Scores.Leader));

    internal async Task<IReadOnlyList<QuestionPart>> ReadAsync(params string[] messages)
    {
        var (pool, routing) = (Router.Pool, Router.Sessions.Peek(ExpertFilter.All).Current);
        return (await pool.GateReader.ReadAsync(pool, routing, new(messages[^1], messages[..^1]) { MaySplit = true }, default)).Parts;
    }

    public async Task DisposeAsync()
    {
        if (_router is not null)
            await _router.DisposeAsync();
        foreach (var expert in _loaded)
            await expert.DisposeAsync();
    }
}
