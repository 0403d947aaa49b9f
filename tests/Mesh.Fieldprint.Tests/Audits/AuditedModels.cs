using Mesh.Contracts.Experts;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Fieldprint.Tests.Audits;

/// <summary>The shipped code expert, which audits, and everything that may answer in its place.</summary>
public class AuditedModels : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<LlamaExpert> _loaded = [];

    internal virtual string Declared => Checkout.Model("code");

    /// <summary>Answers, and shares no cache with the one that audits.</summary>
    internal LlamaExpert Expert { get; private set; } = null!;
    internal LlamaExpert Equal { get; private set; } = null!;
    internal ModelTokenizer Tokenizer { get; private set; } = null!;

    public virtual async Task InitializeAsync() => (Tokenizer, Expert, Equal) = (ModelTokenizer.Load(Declared), await LoadAsync(Declared), await LoadAsync(Declared));

    public async Task DisposeAsync()
    {
        foreach (var expert in _loaded)
            await expert.DisposeAsync();
        Tokenizer?.Dispose();
        _folder.Dispose();
    }

    internal Task<LlamaExpert> LoadAsync(string path, int? threads = null, params AdapterSpec[] adapters) =>
        LoadAsync(path, KernelSource.Auto, threads, adapters);

    internal async Task<LlamaExpert> LoadAsync(string path, KernelSource kernels, int? threads = null, params AdapterSpec[] adapters)
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("audited"), ModelPath = path, Threads = threads, Adapters = adapters };
        var expert = await LlamaExpert.LoadAsync(spec, new() { Kernels = kernels }, NullLogger.Instance);
        _loaded.Add(expert);
        return expert;
    }

    /// <param name="forge">Writes a changed copy of the first file to the second.</param>
    internal Task<LlamaExpert> LoadForgedAsync(Action<string, string> forge)
    {
        var path = Path.Combine(_folder.Path, $"{_loaded.Count}.gguf");
        forge(Declared, path);
        return LoadAsync(path);
    }

    internal async Task<AuditTest> AuditAsync(AuditTest test, IReadOnlyList<Exchange> session, LlamaExpert? reference = null)
    {
        var comparisons = new List<PrintComparison>();
        await foreach (var step in new ReplayReader(reference ?? Equal).CompareAsync(SessionReplay.Read(session)))
            comparisons.AddRange(step);
        return test.Add(comparisons, PrintLimits.For(Equal.Card.Parameters));
    }
}
