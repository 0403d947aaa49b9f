using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Router.Api.Workers;

/// <summary>The ready experts that share their ordinary tokens, and the file of their tokenizer. Each family gets a pool.</summary>
public interface IExpertFamily : IExpertPool
{
    /// <summary>Its tokenizer, known once its first expert is ready (<see cref="ModelCard.TokenizerFingerprint"/>).</summary>
    string? TokenizerFingerprint { get; }

    /// <summary>A GGUF file with that tokenizer; set together with <see cref="TokenizerFingerprint"/>.</summary>
    string? TokenizerModelPath { get; }

    /// <summary>The text of a chat template that takes the place of that file's own, if any.</summary>
    string? TokenizerChatTemplate => null;

    /// <summary>Where the tokenizer most likely comes from, as soon as a worker reads the weights of that file; null where that is never told.</summary>
    Task<TokenizerFile?> ExpectedTokenizer => Task.FromResult<TokenizerFile?>(null);
}

/// <param name="ChatTemplate">In place of the file's own.</param>
public sealed record TokenizerFile(string Path, string? ChatTemplate);
