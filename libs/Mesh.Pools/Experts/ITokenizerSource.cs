using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Templates;

namespace Mesh.Pools.Experts;

/// <summary>The tokenizers of one pool. Each is loaded when it is first asked for.</summary>
/// <remarks>A tokenizer whose file cannot be read is an <see cref="ApiException"/>.</remarks>
public interface ITokenizerSource
{
    /// <summary>Of <see cref="Current"/>, without loading it; null until a header is read.</summary>
    string? Fingerprint { get; }

    /// <summary>The one that the experts have in common.</summary>
    /// <exception cref="NotReadyException">No expert is ready yet.</exception>
    ITokenizer Current { get; }

    /// <summary>For texts that this expert alone reads: <see cref="Current"/>, unless it has a markup of its own or only embeds.</summary>
    ITokenizer Of(ExpertId expert, ModelCard card);

    /// <summary>Whether <see cref="PrepareAsync"/> has nothing to do.</summary>
    bool IsPrepared(ModelCard? card) => true;

    /// <summary>Fetches and loads what <see cref="Of"/> gives for the expert, or for null <see cref="Current"/>.</summary>
    Task PrepareAsync(ExpertStatus? expert, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <summary>A request lacks nothing but a model that is ready, and may wait for it.</summary>
public sealed class NotReadyException : ApiException
{
    public NotReadyException(string message, ExpertId? expert) : base(ErrorKind.Unavailable, message, code: ApiErrors.NoneReady) =>
        (Expert, RetryAfter) = (expert, TimeSpan.FromSeconds(5));

    /// <summary>Null for the mixture.</summary>
    public ExpertId? Expert { get; }
}
