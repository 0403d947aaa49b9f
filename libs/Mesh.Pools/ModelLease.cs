using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Queueing;
using Mesh.Templates;

namespace Mesh.Pools;

/// <summary>One request's hold on a model: its pool, its tokenizer, and the request's places in the queue. Disposing it gives the places back.</summary>
public sealed class ModelLease : IDisposable
{
    private readonly IPoolRules _rules;
    private QueueSlot? _slot;

    internal ModelLease(ModelPool pool, ExpertId? only, ExpertFilter wanted, ITokenizer tokenizer, IPoolRules rules) =>
        (Pool, Only, Wanted, Tokenizer, _rules) = (pool, only, wanted, tokenizer, rules);

    public ModelPool Pool { get; }

    /// <summary>The expert that works alone; null for the mixture.</summary>
    public ExpertId? Only { get; }

    /// <summary>The experts that the request allows.</summary>
    public ExpertFilter Wanted { get; }

    public ITokenizer Tokenizer { get; }

    /// <summary>The expert whose vectors the request gets; set for <see cref="ModelUse.Embed"/> alone.</summary>
    public ExpertPeer? Embedder { get; internal init; }

    /// <summary>What the request is answered with, unless it gets a session of its own.</summary>
    public IRoutingSource Routing => field ??= _rules.RoutingOf(Pool, Wanted);

    /// <summary>The mesh was halted after the request entered the queue: nothing of it goes out any more.</summary>
    public CancellationToken Halted => _slot?.Halted ?? default;

    /// <summary>Why the work was stopped by the mesh; null where it was not.</summary>
    public ApiException? StopReason => Halted.IsCancellationRequested ? ApiErrors.Halted() : Pool.Queue.Shutdown.Over.IsCancellationRequested ? ApiErrors.Stopping() : null;

    /// <summary>Waits for places for so many answers. Once for a lease.</summary>
    /// <param name="isBackground">The mesh's own work, which waits for a place in each round instead.</param>
    /// <exception cref="ApiException">Busy: the queue is full or the wait was too long. Unavailable: the router is stopping, or the mesh is halted.</exception>
    public async ValueTask<QueueSlot> EnterAsync(int answers, bool isBackground, CancellationToken cancellationToken) =>
        _slot = isBackground ? Pool.Queue.EnterBackground() : await Pool.Queue.EnterAsync(answers, cancellationToken);

    /// <summary>Is cancelled with <paramref name="cancellationToken"/>, and when there is a <see cref="StopReason"/>.</summary>
    public CancellationTokenSource StopWith(CancellationToken cancellationToken) =>
        CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Pool.Queue.Shutdown.Over, Halted);

    /// <exception cref="ApiException">Invalid: a text is empty, or does not fit the context of <see cref="Embedder"/>.</exception>
    public void CheckInputs(IEnumerable<int[]> texts, string parameter)
    {
        foreach (var text in texts)
            if (text.Length == 0)
                throw ApiErrors.Invalid(parameter, $"Invalid '{parameter}': it has no tokens.", "empty_input");
            else if (text.Length > Embedder!.Card.ContextLength)
                throw ApiErrors.ContextLength(parameter, text.Length, Embedder.Card.ContextLength);
    }

    /// <summary>A vector for each text, when the queue has a place. The place is free again afterwards, so a slow reader holds none.</summary>
    /// <param name="texts">They have passed <see cref="CheckInputs"/>.</param>
    /// <exception cref="ApiException">As <see cref="EnterAsync"/>, or unavailable: the expert did not do it.</exception>
    public async Task<IReadOnlyList<float[]>> EmbedAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken)
    {
        using var slot = await EnterAsync(1, isBackground: false, cancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, slot.Halted);
        return await Pool.Embedder.EmbedAsync(Embedder!, texts, stop.Token);
    }

    public void Dispose() => _slot?.Dispose();
}
