using System.Numerics.Tensors;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Metering;
using Mesh.Pools.Queueing;
using Mesh.Pools.Servers;
using Mesh.Templates;

namespace Mesh.Pools;

/// <summary>One request's hold on a model: its pool, its tokenizer, its experts' memory and the request's places in the queue. Disposing it gives them back.</summary>
public sealed class ModelLease : IDisposable
{
    /// <summary>Replicas that are tried for one request.</summary>
    private const int MaxEmbedders = 3;

    private readonly ModelClaim _claim;
    private readonly TimeProvider _time;
    private readonly IPoolRules _rules;
    private readonly LoadWatch? _watch;
    private IRoutingSource? _routing;
    private QueueSlot? _slot;
    private (int Longest, long Tokens) _loaded;

    internal ModelLease(ModelClaim claim, ITokenizer? tokenizer, IPoolRules rules, TimeProvider time, LoadWatch? watch) =>
        (_claim, Tokenizer, _rules, _time, _watch, Wanted) = (claim, tokenizer, rules, time, watch, claim.Wanted);

    internal ModelUse Use { get; init; }

    public ModelPool Pool => _claim.Choice.Pool;

    /// <summary>Gets the name of each replica that this lease itself asks, as for embeddings. It must not throw.</summary>
    public Action<ExpertId>? OnAsked { get; set; }

    /// <summary>The expert that works alone, as every embedder does; null for an ensemble.</summary>
    public ExpertId? Only => _claim.Choice.IsAlone ? _claim.Members[0].Id : null;

    /// <summary>The experts that the request allows. <see cref="LoadAsync"/> leaves out those that have no memory for it.</summary>
    public ExpertFilter Wanted { get; private set; }

    /// <summary>Null unless the mesh chooses the members of the default ensemble for this request.</summary>
    public ExpertId? Leader => _claim.Choice.Lineup?.Leader?.Id;

    /// <summary>The members that may answer only if the gate gives them the question.</summary>
    public IEnumerable<ExpertId> Specialists => _claim.Specialists;

    /// <summary>Set from the moment at which a weaker expert takes the leader's place.</summary>
    public FallbackReport? Fallback => _claim.Fallback;

    /// <summary>Null for a model of other servers, which reads and writes text.</summary>
    public ITokenizer? Tokenizer { get; }

    /// <summary>The request has images, and its experts see them.</summary>
    public bool Sees => Wanted.Projector is not null;

    /// <summary>False while the mesh is halted.</summary>
    public bool MaySpeak => _rules.MaySpeak;

    /// <summary>Of the expert that works alone.</summary>
    public ModelCard? Card => _claim.Choice.IsAlone ? _claim.Members[0].Model : null;

    /// <summary>Set where the request names a model of Ollama's folder.</summary>
    public ModelTag? Tag => _claim.Choice.Tag;

    /// <summary>For its leader or first expert. Null for an unknown model, and for one on another server, which has its own defaults.</summary>
    public MakerAdvice? Advice => Tokenizer is null ? null : _claim.Advice;

    /// <summary>False: it reasons only where a request asks for that. Another server has its own default.</summary>
    public bool ThinksUnasked => Tokenizer is null || _claim.ThinksUnasked;

    /// <summary>Of the experts that would answer, loaded or not.</summary>
    public IEnumerable<ModelCard> Cards => _claim.Members.Select(e => e.Model!);

    /// <summary>Whether all its experts were ready when the lease was made.</summary>
    public bool WasLoaded => _claim.Members.All(e => e.State == ExpertState.Ready);

    /// <summary>One of its replicas is being loaded, or waits for memory.</summary>
    public bool AwaitsReplica => _claim.AwaitsReplica;

    /// <summary>Another request waits for the memory of its model.</summary>
    public bool IsInTheWay => _claim.IsInTheWay;

    /// <summary>What the request is answered with, unless it gets a session of its own.</summary>
    public IRoutingSource Routing => _routing ??= _rules.RoutingOf(Pool, Wanted);

    /// <summary>The mesh was halted after the request entered the queue: nothing of it goes out any more.</summary>
    public CancellationToken Halted => _slot?.Halted ?? default;

    /// <summary>Why the work was stopped by the mesh; null where it was not.</summary>
    public ApiException? StopReason => Halted.IsCancellationRequested ? ApiErrors.Halted() : Pool.Queue.Shutdown.Over.IsCancellationRequested ? ApiErrors.Stopping() : null;

    /// <summary>The ensemble is too large to be considered whole.</summary>
    public bool NeedsDraw => _claim.Choice.IsPartial;

    /// <inheritdoc cref="ModelNeeds.Meter"/>
    public IRequestMeter? Meter => _watch?.Meter;

    /// <inheritdoc cref="ExpertDirectory.NameOf"/>
    public string NameOf(ExpertId expert) => _claim.NameOf(expert);

    /// <summary>For work that cannot be done without token ids.</summary>
    /// <exception cref="ApiException">Invalid: the model has no <see cref="Tokenizer"/>.</exception>
    public ITokenizer RequireTokenizer() => Tokenizer ?? throw ApiErrors.NoTokenizer("model");

    /// <summary>Whether its chat template has a form for tools and their calls.</summary>
    public bool KnowsCalls() => Tokenizer is { } own ? own.Calls is not null : Cards.Any(card => card.Details is { CallsTools: true });

    /// <summary>Of a large ensemble, draws the experts that this request considers. Before <see cref="LoadAsync"/>; without it they are the first ones.</summary>
    /// <param name="options">The settings that the request is answered with.</param>
    /// <param name="favourites">Of this request, beside those of <see cref="IPoolRules.FavouritesOf"/>.</param>
    /// <param name="owner">Of the prompt in the prompt cache.</param>
    public void Draw(int[] prompt, ulong owner, long? seed, EnsembleOptions options, IEnumerable<string> favourites)
    {
        _claim.Draw(prompt, owner, favourites, options.MaxReaders, seed is not null || options.Deterministic ? Rotation.KeyOf(prompt, seed) : null);
        (Wanted, _routing) = (_claim.Wanted, null);
    }

    /// <summary>Whether the default ensemble may hand a question to an expert that this lease does not hold.</summary>
    /// <param name="anyFamily">Also to one of another family.</param>
    public bool Reaches(ExpertId expert, bool anyFamily) => _claim.Reaches(expert, anyFamily);

    /// <summary>Waits until the model is loaded. It stays so until the lease is disposed.</summary>
    /// <param name="longest">Tokens of the longest prompt.</param>
    /// <param name="tokens">Of all prompts and answers together, as far as that is known.</param>
    /// <exception cref="ApiException">Unavailable: it failed to load, the wait was too long, or the mesh is halted.</exception>
    public async ValueTask LoadAsync(int longest, long tokens, CancellationToken cancellationToken)
    {
        _loaded = (longest, tokens);
        await (_watch?.LoadAsync(longest, tokens, cancellationToken) ?? _claim.LoadAsync(longest, tokens, cancellationToken));
        (Wanted, _routing) = (_claim.Wanted, null);
    }

    /// <summary>
    /// <see cref="Wanted"/> for an answer that runs: it keeps out weak experts that have joined since. If all voters are gone,
    /// it has another replica or a fallback loaded. Safe for concurrent use after <see cref="LoadAsync"/>.
    /// </summary>
    /// <param name="admitted">The replicas that people allow for this answer.</param>
    /// <returns>The same object until it changes.</returns>
    public ExpertFilter Follow(ExpertFilter admitted) => _claim.Follow(admitted);

    /// <summary>Waits for places for so many answers. Once for a lease.</summary>
    /// <param name="isBackground">The mesh's own work, which waits for a place in each round instead.</param>
    /// <param name="promptTokens">They count as served to its caller when it starts.</param>
    /// <param name="keepsMemory">The request has another lease, for whose memory this one might wait.</param>
    /// <exception cref="ApiException">Busy: the queue is full or the wait was too long. Unavailable: the router is stopping, or the mesh is halted.</exception>
    public async ValueTask<QueueSlot> EnterAsync(
        int answers, bool isBackground, CancellationToken cancellationToken, int promptTokens = 0, bool keepsMemory = false)
    {
        if (isBackground)
            return _slot = Pool.Queue.EnterBackground();
        var arrival = _claim.Arrival with { PromptTokens = promptTokens, CanPause = Tokenizer is not null };
        while (true)
        {
            var entering = Pool.Queue.EnterAsync(answers, cancellationToken, arrival);
            var waits = !entering.IsCompleted;
            using (waits ? Meter.Measure(RequestPhase.Queue) : default)
                _slot = await entering;
            _slot.Meter = Meter;
            // A long queue must not keep another caller's model out. A caller's first request always runs, so that each load serves somebody.
            if (keepsMemory || !waits || !(_slot.HasSiblings || arrival.Requester.IsFlex) || !_claim.TryMakeWay())
                return _slot;
            _slot.Charge(-promptTokens);
            _slot.Dispose();
            await LoadAsync(_loaded.Longest, _loaded.Tokens, cancellationToken);
        }
    }

    /// <summary>Is cancelled with <paramref name="cancellationToken"/>, and when there is a <see cref="StopReason"/>.</summary>
    public CancellationTokenSource StopWith(CancellationToken cancellationToken) =>
        CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Pool.Queue.Shutdown.Over, Halted);

    /// <exception cref="ApiException">Invalid: a text is empty, or does not fit the context of <see cref="Card"/>.</exception>
    public void CheckInputs(IEnumerable<int[]> texts, string parameter)
    {
        foreach (var text in texts)
            if (text.Length == 0)
                throw ApiErrors.Invalid(parameter, $"Invalid '{parameter}': it has no tokens.", "empty_input");
            else if (text.Length > Card!.ContextLength)
                throw ApiErrors.ContextLength(parameter, text.Length, Card.ContextLength);
    }

    /// <summary>A vector for each text, when the model is loaded and the queue has a place. The place is free again afterwards, so a slow reader holds none.</summary>
    /// <param name="texts">They have passed <see cref="CheckInputs"/>.</param>
    /// <param name="isRaw">The vectors are not normalised.</param>
    /// <exception cref="ApiException">As <see cref="EnterAsync"/>, or unavailable: the expert did not do it.</exception>
    public async Task<IReadOnlyList<float[]>> EmbedAsync(IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken)
    {
        var longest = texts.Select(text => text.Length).DefaultIfEmpty().Max();
        Meter?.OnPrompt(texts.Sum(text => text.Length), null);
        await LoadAsync(longest, longest, cancellationToken);
        using var slot = await EnterAsync(1, isBackground: false, cancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, slot.Halted);
        var normalises = Use != ModelUse.Rank && !isRaw;
        return await DespiteRestartsAsync(async () =>
        {
            var replicas = Embedders();
            for (var i = 0; ; i++)
                try
                {
                    OnAsked?.Invoke(replicas[i].Replica.Name);
                    Meter?.OnAsked(replicas[i]);
                    using (Meter.Measure(RequestPhase.Read))
                        return await EmbeddingTurns.RunAsync(texts, Pool.Queue, slot, piece => AskAsync(replicas[i], piece), stop.Token);
                }
                catch (ApiException fault) when (fault.Kind == ErrorKind.Unavailable && i + 1 < replicas.Length)
                {
                    // The next replica does it.
                }
        }, cancellationToken);

        async Task<IReadOnlyList<float[]>> AskAsync(ExpertPeer replica, List<int[]> piece)
        {
            using (replica.Load.Begin(_time))
                return normalises && replica.Card.AlsoEmbeds
                    ? Normalised(await Pool.Embedder.EmbedAsync(replica, piece, isRaw: true, stop.Token))
                    : await Pool.Embedder.EmbedAsync(replica, piece, isRaw, stop.Token);
        }
    }

    private static IReadOnlyList<float[]> Normalised(IReadOnlyList<float[]> vectors)
    {
        foreach (var vector in vectors)
            TensorPrimitives.Divide(vector, Math.Max(TensorPrimitives.Norm<float>(vector), float.Epsilon), vector);
        return vectors;
    }

    /// <summary>For work outside the token loop, after <see cref="LoadAsync"/>. If its worker dies, it is done again when the model is back.</summary>
    public Task<T> DespiteRestartsAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken) =>
        _claim.DespiteRestartsAsync(work, cancellationToken);

    /// <summary>As the other overload, for a model without a <see cref="Tokenizer"/>.</summary>
    /// <param name="texts">Its model is ignored: each server has its own name for it.</param>
    public Task<ServerVectors> EmbedAsync(ServerTexts texts, CancellationToken cancellationToken) => AskServersAsync(async at =>
    {
        using var reading = Meter.Measure(RequestPhase.Read);
        Meter?.OnAsked(at.Peer);
        var vectors = await at.Server.EmbedAsync(texts with { Model = at.Model, KeepAlive = _claim.KeepAlive }, at.Stopped);
        Meter?.OnPrompt(vectors.Tokens, null);
        _slot!.Charge(vectors.Tokens);
        return vectors;
    }, cancellationToken);

    /// <summary>Takes a place in the queue, and asks the model's servers until one succeeds.</summary>
    /// <exception cref="ApiException">As <see cref="EnterAsync"/>, or all have refused or failed.</exception>
    public async Task<T> AskServersAsync<T>(Func<ServerAttempt, Task<T>> ask, CancellationToken cancellationToken)
    {
        await LoadAsync(0, 0, cancellationToken);
        using var slot = await EnterAsync(1, isBackground: false, cancellationToken);
        using var stop = StopWith(cancellationToken);
        for (var servers = new ServerChoice(AdmittedReplicas, [], _time); ;)
        {
            using var attempt = servers.Next(stop.Token);
            OnAsked?.Invoke(attempt.Peer.Replica.Name);
            try
            {
                return await ask(attempt);
            }
            catch (Exception fault) when (!stop.IsCancellationRequested && ServerChoice.IsOfServer(fault))
            {
                servers.OnFailed(attempt, fault);
            }
            catch (OperationCanceledException) when (StopReason is { } reason)
            {
                throw reason;
            }
        }
    }

    /// <summary>Has the model's servers free its memory.</summary>
    /// <exception cref="ApiException">One of them cannot do that, or has failed.</exception>
    public async Task UnloadAtServersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.WhenAll(AdmittedReplicas().Select(peer => ((ServerReplica)peer.Channel).UnloadAsync(cancellationToken)));
        }
        catch (ServerException fault)
        {
            throw ApiErrors.NoExperts($"A server of this model has failed. {fault.Message}");
        }
    }

    public void Dispose()
    {
        Meter?.OnReleasing();
        _slot?.Dispose();
        _claim.Dispose();
    }

    /// <summary>The replicas that may embed, at least one: first those that would be done soonest.</summary>
    private ExpertPeer[] Embedders() => AdmittedReplicas().OrderBy(peer => peer.Backlog).Take(MaxEmbedders).ToArray() is { Length: > 0 } replicas
        ? replicas
        : throw new NotReadyException("No expert is ready.", Only);

    /// <summary>Those of the first member.</summary>
    private IEnumerable<ExpertPeer> AdmittedReplicas()
    {
        var (peers, name) = (PeerIndex.Of(Pool.Experts.Peers), _claim.Members is [var first, ..] ? first.Id : default);
        return peers.ReplicasOf(peers.ExpertOf(name)).Where(peer =>
            (peer.Replica.Name == name || (peer.Id == name && !peer.OnlyByName)) && !peer.Card.IsSplit && !(Wanted.OwnMachines && peer.IsUntrusted)
            && _rules.Admits(Pool, peer.Replica.Name));
    }
}
