using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Router.Api.Workers;

/// <summary>
/// The tokenizer of a family: known, and loaded from the model file of an expert, once the first expert is ready. An expert that reads conversations in a markup of its
/// own, or only embeds, also has its own.
/// </summary>
internal sealed partial class TokenizerSource(IExpertFamily experts, ILogger<TokenizerSource> log) : ITokenizerSource
{
    private readonly Lock _loading = new();
    private readonly Dictionary<(string Path, string Fingerprint, string? ChatTemplate), ModelTokenizer> _own = [];
    private volatile ModelTokenizer? _current;
    private (TokenizerFile? File, ModelTokenizer? Tokenizer) _preloaded;

    public string? Fingerprint => experts.TokenizerFingerprint;

    ITokenizer ITokenizerSource.Current => Current;

    public ModelTokenizer Current
    {
        get
        {
            var current = _current;
            return current is not null && (experts.TokenizerFingerprint ?? current.Fingerprint) == current.Fingerprint ? current : Load();
        }
    }

    public async Task PreloadAsync(CancellationToken cancellationToken)
    {
        if (await experts.ExpectedTokenizer.WaitAsync(cancellationToken) is { } file)
            await Task.Factory.StartNew(() => Preload(file), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancellationToken);
    }

    /// <summary>Loads a tokenizer before anybody asks for it. It is used only if it turns out to be the mesh's.</summary>
    public void Preload(TokenizerFile file)
    {
        lock (_loading)
        {
            if (_current is not null)
                return;
            try
            {
                var tokenizer = ModelTokenizer.Load(file.Path, file.ChatTemplate);
                _preloaded = (file, tokenizer);
                // Parses the chat template.
                tokenizer.EncodeChat([new("user", "Hello")]);
            }
            catch (Exception fault) when (fault is ModelLoadException or TemplateException)
            {
                // The first request meets it again, and is told.
            }
        }
    }

    public ITokenizer Of(ExpertId expert, ModelCard card)
    {
        var (path, fingerprint) = (card.ModelPath, card.TokenizerFingerprint);
        var isCommon = card.EmbeddingsOnly
            ? fingerprint == experts.TokenizerFingerprint
            : card.PromptFormat is null || card.PromptFormat == Current.PromptFormat || !File.Exists(path);
        // A reranker's file may say how it reads a query and a document, which the mesh's does not.
        if (isCommon && !(card.Ranks && File.Exists(path)))
            return Current;
        lock (_loading)
            return _own.TryGetValue((path, fingerprint, card.ChatTemplate), out var own)
                ? own
                : _own[(path, fingerprint, card.ChatTemplate)] = Read(path, fingerprint, card.ChatTemplate, $"The tokenizer of '{expert}'");
    }

    private ModelTokenizer Load()
    {
        if (experts.TokenizerFingerprint is not { } fingerprint || experts.TokenizerModelPath is not { } path)
            throw new NotReadyException("No expert is ready yet. GET /mesh/experts says why.", null);
        lock (_loading)
        {
            if (_current is { } loaded && loaded.Fingerprint == fingerprint)
                return loaded;
            (var (file, preloaded), _preloaded) = (_preloaded, default);
            if (file == new TokenizerFile(path, experts.TokenizerChatTemplate) && preloaded?.Fingerprint == fingerprint)
                return _current = preloaded;
            preloaded?.Dispose();
            // The old one, if any, may be in use; its handle closes with the last user.
            return _current = Read(path, fingerprint, experts.TokenizerChatTemplate, "The tokenizer of the mesh");
        }
    }

    private ModelTokenizer Read(string path, string fingerprint, string? chatTemplate, string named)
    {
        try
        {
            var tokenizer = ModelTokenizer.Load(path, chatTemplate);
            return tokenizer.Fingerprint == fingerprint
                ? tokenizer
                : throw new ModelLoadException($"The tokenizer in '{path}' does not match that of the expert loaded from it.");
        }
        catch (ModelLoadException e)
        {
            LogUnreadable(e, path);
            throw ApiErrors.NoExperts($"{named} cannot be read by the router.");
        }
    }

    [LoggerMessage(LogLevel.Error, "The tokenizer cannot be loaded from {Path}")]
    private partial void LogUnreadable(Exception e, string path);
}
