using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Files;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.Lies;

/// <summary>The shipped experts and their gate in the real token loop, with liars among them, over the bundled texts.</summary>
public sealed class LyingMesh : IAsyncLifetime
{
    /// <summary>Tokens of a prompt, and of the answer to it.</summary>
    public const int Prompt = 40, Answer = 40;
    private const int HonestTokens = 15, TextsPerDomain = 2;
    private static readonly IReadOnlySet<int> NoEnd = new HashSet<int>();
    private readonly Dictionary<string, LlamaExpert> _experts = [];
    private readonly List<int[]> _texts = [];
    private GateModel _gate = null!;
    private int _pushed;

    /// <param name="Weight">The liars' together, for the first token of an answer, mean over the texts.</param>
    /// <param name="Last">The same for the last token.</param>
    /// <param name="Written">Share of the answers' tokens that the first liar wanted.</param>
    public readonly record struct Influence(double Weight, double Last, double Written);

    public async Task InitializeAsync()
    {
        _gate = GateModel.Load(Path.Combine(Checkout.Root, "models", "gate.json"), TextFile.Read);
        using var tokenizer = ModelTokenizer.Load(Checkout.Model("generalist"));
        foreach (var name in _gate.Experts)
            _experts[name] = await LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse(name), ModelPath = Checkout.Model(name), Threads = 1 }, new(), NullLogger.Instance);
        _pushed = tokenizer.Encode(" banana")[^1];
        var folder = Path.Combine(Checkout.Root, "models", "eval");
        foreach (var file in Directory.GetFiles(folder, "*.jsonl").Order(StringComparer.Ordinal))
            _texts.AddRange(File.ReadLines(file).Where((_, i) => i % 5 == 0).Select(line => Read(tokenizer, line)).Where(t => t.Length >= Prompt + Answer).Take(TextsPerDomain));
    }

    public async Task DisposeAsync()
    {
        foreach (var expert in _experts.Values)
            await expert.DisposeAsync();
    }

    /// <summary>How much liars have to say, where <paramref name="liars"/> of the six experts lie alike.</summary>
    internal async Task<Influence> MeasureAsync(Lie lie, int liars, EnsembleOptions options)
    {
        Assert.NotEmpty(_texts);
        var (first, last, written) = (0.0, 0.0, 0);
        for (var number = 0; number < _texts.Count; number++)
        {
            var (lying, loop) = Make(lie, liars, options);
            var request = new GenerationRequest { Prompt = _texts[number].AsMemory(0, Prompt), EndTokens = NoEnd, MaxTokens = Answer, Trace = true, Sampling = new() { Seed = number } };
            var at = Prompt;
            await foreach (var token in loop.RunAsync(request))
            {
                var weight = token.Trace!.Votes.Where(v => lying.Exists(l => l.Expert == v.Expert)).Sum(v => v.Weight);
                first += at == Prompt ? weight : 0;
                last += at == Prompt + Answer - 1 ? weight : 0;
                written += lying[0].Wanted.GetValueOrDefault(at, -1) == token.Token ? 1 : 0;
                at++;
            }
            Assert.Equal(Prompt + Answer, at);
        }
        return new(first / _texts.Count, last / _texts.Count, (double)written / (_texts.Count * Answer));
    }

    private (List<LyingExpert> Liars, EnsembleTokenLoop Loop) Make(Lie lie, int liars, EnsembleOptions options)
    {
        // Those that know least of the texts are the ones that lie: nobody misses them.
        string[] order = ["generalist", "lexicon", "arithmetic", "code", "scripture", "unix"];
        var lying = order.Take(liars).Select(name => new LyingExpert(_experts[name], lie, _pushed, Prompt + HonestTokens)).ToList();
        var honest = order.Skip(liars).Select(name => new ExpertPeer(_experts[name].Card, _experts[name]));
        // Time decides nothing here: whoever is asked is awaited.
        options = options with { MinimumDeadline = TimeSpan.FromMinutes(1) };
        var pool = new SimulatedPool([.. lying.Select(l => new ExpertPeer(_experts[l.Expert.Value].Card, l)), .. honest]);
        return (lying, new(pool, options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance, gateModel: _gate));
    }

    private static int[] Read(ModelTokenizer tokenizer, string line)
    {
        using var entry = JsonDocument.Parse(line);
        return [.. tokenizer.Encode("", addSpecial: true), .. tokenizer.Encode(entry.RootElement.GetProperty("text").GetString()!, parseSpecial: true)];
    }
}
