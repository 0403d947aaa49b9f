using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Native;

namespace Mesh.Experiments.Positions;

/// <summary>Looks into an expert's cache, for people and checks: each call copies the whole state of its sessions.</summary>
public static class ExpertPositions
{
    /// <summary>How far what two sessions hold in the cache is apart, read from the rotation of their keys.</summary>
    /// <returns>Null: the expert holds nothing of one of them.</returns>
    /// <exception cref="NotSupportedException">The model's keys are not rotated plainly, or the cache does not hold them as they are; the message says which.</exception>
    public static async Task<CacheOffset?> CompareAsync(this LlamaExpert expert, SessionId first, SessionId second, CancellationToken cancellationToken = default)
    {
        var positions = PositionsOf(expert);
        return await KeysAsync(expert, first, cancellationToken) is { } a && await KeysAsync(expert, second, cancellationToken) is { } b ? positions.Compare(a, b) : null;
    }

    /// <summary>Whether the keys of a session's cache are rotated as its positions say.</summary>
    /// <inheritdoc cref="CompareAsync"/>
    public static async Task<CacheCheck?> CheckPositionsAsync(this LlamaExpert expert, SessionId session, CancellationToken cancellationToken = default)
    {
        var positions = PositionsOf(expert);
        return await KeysAsync(expert, session, cancellationToken) is { } keys ? positions.Check(keys) : null;
    }

    private static CachePositions PositionsOf(LlamaExpert expert)
    {
        var model = expert.Model;
        if (expert.Card.EmbeddingsOnly)
            throw new NotSupportedException("The model is for embeddings only: it has no sessions.");
        return new(ModelRope.Of(model.Weights, model.Plan.Facts, model.Plan.File), expert.Card.ContextLength);
    }

    private static async Task<SequenceKeys?> KeysAsync(LlamaExpert expert, SessionId session, CancellationToken cancellationToken) =>
        await expert.ReadStateAsync(session, cancellationToken) is { } state ? SequenceKeys.Parse(state.Bytes, state.Tokens, LlamaLibrary.Layout.StateHasRotations) : null;
}
