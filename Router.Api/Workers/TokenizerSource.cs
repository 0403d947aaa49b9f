using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Tokens;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Router.Api.Workers;

/// <summary>
/// The tokenizer of this mesh: known, and loaded from the model file of an expert, once the first expert is ready. An expert that reads conversations in a markup of its
/// own, or only embeds, also has its own.
/// </summary>
internal sealed partial class TokenizerSource(IExpertDirectory experts, ILogger<TokenizerSource> log)
{
    private readonly Lock _loading = new();
    private readonly ConditionalWeakTable<ModelTokenizer, PieceIndex> _pieces = [];
    private readonly Dictionary<(string Path, string Fingerprint, string? ChatTemplate), ModelTokenizer> _own = [];
    private volatile ModelTokenizer? _current;
    private (TokenizerFile? File, ModelTokenizer? Tokenizer) _preloaded;

    /// <exception cref="ApiException">503: no expert is ready yet, or its file cannot be read here.</exception>
    public ModelTokenizer Current
    {
        get
        {
            var current = _current;
            return current is not null && (experts.TokenizerFingerprint ?? current.Fingerprint) == current.Fingerprint ? current : Load();
        }
    }

    /// <summary>For a request that names its expert, or null for the mixture.</summary>
    /// <exception cref="ApiException">503: its file cannot be read here.</exception>
    public ModelTokenizer For(ExpertId? only) => only is { } id && experts.List().FirstOrDefault(e => e.Id == id)?.Model is { } card ? Of(id, card) : Current;

    /// <summary>For texts that this expert alone shall read.</summary>
    /// <exception cref="ApiException">503: its file cannot be read here.</exception>
    public ModelTokenizer Of(ExpertPeer expert) => Of(expert.Id, expert.Card);

    /// <summary>The expert's own prompt for a conversation, where it reads it otherwise than the mesh's tokenizer writes it.</summary>
    /// <param name="write">The conversation as a tokenizer's chat template has it; null where it shall read what the others read.</param>
    public OwnPrompt? PromptOf(ExpertPeer expert, Func<ModelTokenizer, int[]?> write)
    {
        var common = Current;
        if (expert.Card.PromptFormat is not { } format || format == common.PromptFormat || !File.Exists(expert.Card.ModelPath))
            return null;
        try
        {
            var own = Of(expert);
            return write(own) is not { } prompt ? null : new(prompt, [.. own.EndTokens.Where(end => !common.EndTokens.Contains(end))], common.End);
        }
        catch (Exception fault) when (fault is TemplateException or ApiException)
        {
            // It takes part all the same: as long as the others can read the conversation, so can it.
            LogOtherMarkup(expert.Id, fault.Message);
            return null;
        }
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

    /// <summary>The tokens of a tokenizer by their first byte, made once.</summary>
    public PieceIndex Pieces(ModelTokenizer tokenizer) => _pieces.GetValue(tokenizer, static t => new(t));

    private ModelTokenizer Of(ExpertId expert, ModelCard card)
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
            throw ApiErrors.NoExperts("No expert is ready yet. GET /mesh/experts says why.", new(null));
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
                : throw new ModelLoadException($"The file '{path}' has another tokenizer than the expert that was loaded from it.");
        }
        catch (ModelLoadException e)
        {
            LogUnreadable(e, path);
            throw ApiErrors.NoExperts($"{named} cannot be read by the router.");
        }
    }

    [LoggerMessage(LogLevel.Error, "The tokenizer cannot be loaded from {Path}")]
    private partial void LogUnreadable(Exception e, string path);

    [LoggerMessage(LogLevel.Information, "Expert {Expert} reads the conversation in the markup of the mesh, not in its own: {Reason}")]
    private partial void LogOtherMarkup(ExpertId expert, string reason);
}
