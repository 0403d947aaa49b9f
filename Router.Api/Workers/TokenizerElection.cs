using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

/// <summary>
/// The one tokenizer of the mesh: a given one, else that of the first expert, in order of registration, that becomes ready. Once set it stays.
/// A machine that joined never sets it: the router cannot read its files.
/// </summary>
internal sealed class TokenizerElection(TimeSpan grace, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _elected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<TokenizerFile?> _expected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Tokenizer? _tokenizer;

    public string? Fingerprint => Volatile.Read(ref _tokenizer)?.Fingerprint;

    public string? ModelPath => Volatile.Read(ref _tokenizer)?.ModelPath;

    public string? ChatTemplate => Volatile.Read(ref _tokenizer)?.ChatTemplate;

    public Task Elected => _elected.Task;

    /// <summary>The first file that was expected or elected.</summary>
    public Task<TokenizerFile?> Expected => _expected.Task;

    public void Expect(TokenizerFile file) => _expected.TrySetResult(file);

    /// <param name="chatTemplate">In place of the file's own.</param>
    public void Set(string fingerprint, string? ordinaryTokens, string modelPath, string named, string? chatTemplate = null)
    {
        lock (_gate)
        {
            if (_tokenizer is not null)
                return;
            Volatile.Write(ref _tokenizer, new(fingerprint, ordinaryTokens, modelPath, named, chatTemplate));
        }
        Expect(new(modelPath, chatTemplate));
        _elected.TrySetResult();
    }

    /// <summary>
    /// Why an expert with this tokenizer cannot be in the mesh, or null. Before there is a tokenizer, waits for those of <paramref name="before"/> that
    /// may still become ready, but not longer than the grace.
    /// </summary>
    public async Task<string?> RejectsAsync(ExpertId expert, ModelCard card, Func<IEnumerable<ExpertState>> before, CancellationToken cancellationToken)
    {
        var isJoined = MachineModel.MachineOf(card.ModelPath) is not null;
        // Its texts are tokenized for it alone, so it neither follows the others nor leads them.
        if (card.EmbeddingsOnly)
            return isJoined ? "A joined machine can only serve models that generate text; this is an embedding model." : null;
        var started = time.GetTimestamp();
        while (Fingerprint is null && before().Any(s => s is not ExpertState.Refused) && time.GetElapsedTime(started) < grace)
            await Task.WhenAny(_elected.Task, Task.Delay(TimeSpan.FromMilliseconds(50), time, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();
        if (!isJoined)
            Set(card.TokenizerFingerprint, card.OrdinaryTokens, card.ModelPath, $"expert '{expert}'", card.ChatTemplate);
        if (Volatile.Read(ref _tokenizer) is not { } mesh)
            return "The mesh has no tokenizer until one of its own models is ready. It will try again.";
        return card.TokenizerFingerprint == mesh.Fingerprint || card.OrdinaryTokens is { } own && own == mesh.OrdinaryTokens
            ? null
            : $"Its tokenizer ({Short(card.TokenizerFingerprint)}) does not match the mesh's ({Short(mesh.Fingerprint)}, of {mesh.Named}).";
    }

    /// <summary>The tokenizer whose ids an expert is asked with.</summary>
    public string Of(ModelCard card) => card.EmbeddingsOnly ? card.TokenizerFingerprint : Fingerprint ?? card.TokenizerFingerprint;

    private static string Short(string fingerprint) => fingerprint.Length <= 12 ? fingerprint : fingerprint[..12];

    private sealed record Tokenizer(string Fingerprint, string? OrdinaryTokens, string ModelPath, string Named, string? ChatTemplate);
}
