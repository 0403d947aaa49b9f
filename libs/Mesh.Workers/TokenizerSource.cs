using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Retries;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Workers;

/// <summary>
/// The tokenizers of a family. The common one is its leader's. An expert that reads conversations in a markup of its own, or only embeds, also has its own.
/// </summary>
/// <param name="grace">How long it waits for a worker that restarts.</param>
public sealed partial class TokenizerSource(
    ExpertFamily family, ITokenizerFiles files, TimeSpan grace, TimeProvider time, ILogger<TokenizerSource> log) : ITokenizerSource
{
    /// <summary>A joined machine can come back with another template any number of times.</summary>
    private const int MaxLoaded = 32;

    private readonly Lock _loading = new();
    private readonly ConcurrentDictionary<Key, ModelTokenizer> _loaded = new();

    public string? Fingerprint => family.Leader?.Model!.TokenizerFingerprint;

    public ITokenizer Current => Load(Leader.Id, Leader.Model!, "The tokenizer of the mesh");

    private ExpertStatus Leader => family.Leader ?? throw new NotReadyException("No expert is ready yet. GET /mesh/experts says why.", null);

    public ITokenizer Of(ExpertId expert, ModelCard card) =>
        HasOwn(card) && (_loaded.ContainsKey(Key.Of(card)) || card.EmbeddingsOnly && !card.Ranks || files.Find(card) is not null)
            ? Load(expert, card, $"The tokenizer of '{expert}'")
            : Current;

    public bool IsPrepared(ModelCard? card) => family.Leader is not { Model: { } common } || _loaded.ContainsKey(Key.Of(card is not null && HasOwn(card) ? card : common));

    public async Task PrepareAsync(ExpertStatus? expert, CancellationToken cancellationToken)
    {
        var source = expert is not null && (HasOwn(expert.Model!) || Key.Of(expert.Model!) == Key.Of(Leader.Model!)) ? expert : Leader;
        try
        {
            await PatientCall.AskAsync(async () =>
            {
                await files.FetchAsync(ReplicaId.FirstOf(source.Id), source.Model!, source.HasProvenVocabulary, cancellationToken);
                return source;
            }, source.Model!.IsJoined ? TimeSpan.Zero : grace, time, cancellationToken);
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or InvalidDataException)
        {
            throw ApiErrors.NoExperts($"The tokenizer of '{source.Id}' is not available. {fault.Message}");
        }
        await Task.Run(() => expert is null ? Current : Of(expert.Id, expert.Model!), cancellationToken).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// False for a model without a template, which reads the family's, and for a joined machine's that agrees with the mesh's own. A reranker's file may say how it
    /// reads a query and a document, which the common one does not.
    /// </summary>
    private bool HasOwn(ModelCard card) => family.Leader is not { Model: { } common } || card.Ranks || (card.EmbeddingsOnly
        ? card.TokenizerFingerprint != common.TokenizerFingerprint
        : card.PromptFormat is not null && (card.PromptFormat != common.PromptFormat || !card.IsJoined || common.IsJoined));

    private ModelTokenizer Load(ExpertId expert, ModelCard card, string named)
    {
        if (_loaded.TryGetValue(Key.Of(card), out var known))
            return known;
        lock (_loading)
        {
            // Those in use close with their last user.
            if (_loaded.Count >= MaxLoaded)
                _loaded.Clear();
            return _loaded.GetOrAdd(Key.Of(card), _ => Read(expert, card, named));
        }
    }

    private ModelTokenizer Read(ExpertId expert, ModelCard card, string named)
    {
        try
        {
            var path = files.Find(card) ?? throw new ModelLoadException("Its worker has not sent it, and the router cannot read the model's file.");
            // A joined machine tells no file's name, and in a cache it is a hash.
            var name = Path.GetExtension(card.ModelPath) is ".gguf" ? Path.GetFileName(card.ModelPath) : $"'{expert}'";
            var tokenizer = ModelTokenizer.Load(path, card.ChatTemplate, name: name);
            if (tokenizer.Fingerprint != card.TokenizerFingerprint)
                throw new ModelLoadException("The router's file does not match the expert's.");
            ParseTemplate(tokenizer);
            return tokenizer;
        }
        catch (ModelLoadException e)
        {
            LogUnreadable(e, card.ModelPath);
            throw ApiErrors.NoExperts($"{named} cannot be read by the router.");
        }
    }

    private static void ParseTemplate(ModelTokenizer tokenizer)
    {
        try
        {
            tokenizer.EncodeChat([new("user", "Hello")]);
        }
        catch (TemplateException)
        {
            // A request for a conversation meets it again, and is told.
        }
    }

    [LoggerMessage(LogLevel.Error, "The tokenizer cannot be loaded from {Path}")]
    private partial void LogUnreadable(Exception e, string path);

    /// <summary>The mesh's own models share a tokenizer where they read conversations alike. None of them uses a file that a joined machine chose.</summary>
    private readonly record struct Key(string Source, string Fingerprint, string? ChatTemplate)
    {
        public static Key Of(ModelCard card) =>
            card is { PromptFormat: { } format, Ranks: false } && !card.IsJoined
                ? new($"format {format}", card.TokenizerFingerprint, null)
                : new($"file {card.TokenizerFile ?? card.ModelPath}", card.TokenizerFingerprint, card.ChatTemplate);
    }
}
