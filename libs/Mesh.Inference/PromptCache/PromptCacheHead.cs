using Mesh.Contracts.Steps;

namespace Mesh.Inference.PromptCache;

/// <summary>What is known of an entry without its state.</summary>
/// <param name="Tokens">What prompts begin with.</param>
/// <param name="Next">The most probable tokens after them, as the model computed them when the entry was made.</param>
internal sealed record PromptCacheHead(int[] Tokens, SparseDistribution Next);
