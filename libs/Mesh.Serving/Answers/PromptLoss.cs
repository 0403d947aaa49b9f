namespace Mesh.Serving.Answers;

/// <summary>What the model does not read of a request, because it does not fit the context.</summary>
/// <param name="DroppedMessages">Of a conversation.</param>
/// <param name="TruncatedInputs">The prompts that have lost tokens instead of whole messages.</param>
public readonly record struct PromptLoss(int DroppedMessages, int TruncatedInputs = 0)
{
    /// <summary>Several experts, servers or parts may write one answer. The one that has read least counts.</summary>
    public PromptLoss Max(PromptLoss other) => new(Math.Max(DroppedMessages, other.DroppedMessages), Math.Max(TruncatedInputs, other.TruncatedInputs));
}
