using System.Security.Cryptography;
using Mesh.Bench.Running;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Bench.Mix.Replay;

/// <summary>A real model and its recording under artifacts/mix. The model is loaded only for a text that the recording lacks.</summary>
internal sealed class RecordedModel
{
    private static readonly Dictionary<string, string> Hashes = [];
    private readonly SessionId _session = SessionId.New();
    private readonly StepRequest _request = new();
    private readonly StepReply _reply = new();
    private LlamaExpert? _expert;
    private int[] _read = [];

    public RecordedModel(string name, string path, params AdapterSpec[] adapters)
    {
        Spec = new() { Id = ExpertId.Parse(name), ModelPath = path, Adapters = adapters, Threads = 1, ContextLength = 512 };
        Card = LlamaModel.Inspect(Spec, new());
        string[] parts = [name, HashOf(path), .. adapters.Select(adapter => $"{HashOf(adapter.Path)}x{adapter.Scale}")];
        Recording = new(Path.Combine(Models.Root, "artifacts", "mix", $"{string.Join('-', parts)}.bin"));
    }

    public ExpertSpec Spec { get; }

    public ExpertId Id => Spec.Id;

    /// <summary>Without speeds.</summary>
    public ModelCard Card { get; }

    public Recording Recording { get; }

    /// <summary>Records the distribution behind the text, and the scores of its tokens. One text at a time.</summary>
    /// <exception cref="BenchException">The model does not answer.</exception>
    public async Task RecordAsync(int[] text)
    {
        if (Recording.Has(text))
            return;
        if (_expert is null)
            Progress.Say($"recording {Id}");
        _expert ??= await LlamaExpert.LoadAsync(Spec, new(), NullLogger.Instance);
        // The first new token's score needs the row before it.
        var from = Math.Max(0, text.CommonPrefixLength(_read) - 1);
        _request.Reset(_session, _request.Turn + 1, from);
        _request.Append(text.AsSpan(from));
        _request.Scores = _request.TokenCount - 1;
        await _expert.StepAsync(_request, _reply, CancellationToken.None);
        _read = _reply.Status == StepStatus.NeedFrom ? text[.._reply.NeedFrom] : text;
        if (_reply.Status == StepStatus.NeedFrom)
            await RecordAsync(text);
        else if (_reply.Status == StepStatus.Ok)
            Recording.Add(text, _reply);
        else
            throw new BenchException($"'{Id}' answers a step with {_reply.Status}.");
    }

    /// <summary>Saves what is new, and unloads the model.</summary>
    public async Task SaveAsync()
    {
        if (_expert is null)
            return;
        Recording.Save();
        await _expert.DisposeAsync();
        (_expert, _read) = (null, []);
    }

    private static string HashOf(string path)
    {
        if (Hashes.TryGetValue(path, out var hash))
            return hash;
        using var file = File.OpenRead(path);
        return Hashes[path] = Convert.ToHexStringLower(SHA256.HashData(file))[..8];
    }
}
