using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Templates;
using Mesh.Templates.Refusals;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools;

/// <summary>Has the reader of a pool's gate read the question, where the gate chooses by that. An answer never fails for it: it goes on without.</summary>
/// <param name="timeout">How long an answer waits for the reader.</param>
public sealed partial class GateReader(IEmbedder embedder, ITokenizerSource tokenizers, TimeSpan timeout, TimeProvider time, ILogger<GateReader> log)
{
    /// <summary>
    /// An actor takes one call at a time, and a call has a shorter deadline than a question. Were a burst to wait at the actor, its last questions would go
    /// unread and be put to every expert, just when the mesh is busiest.
    /// </summary>
    private readonly ConditionalWeakTable<IExpertChannel, SemaphoreSlim> _turns = [];

    /// <summary>What the gate makes of the question. Null where it was not read, as when there is no choice.</summary>
    /// <param name="writers">The experts that could answer.</param>
    /// <param name="replicaOf">Is given the reader, and names the replica that gets the question. Null: the one in <paramref name="writers"/> does.</param>
    public async ValueTask<QuestionScores?> ReadAsync(
        RoutingSnapshot routing, IEnumerable<ExpertPeer> writers, string question, CancellationToken cancellationToken, Func<ExpertPeer, ExpertPeer>? replicaOf = null)
    {
        if (routing is not { Options: { Gate: GateKind.Learned } options, GateModel: { Question.Reader: var name } gate }
            || writers.ToArray() is not { Length: > 1 } peers || peers[0].Tokenizer != gate.Tokenizer)
            return null;
        if (Array.Find(peers, peer => peer.Id.Value == name) is not { } reader)
        {
            LogUnread(name, "It is not ready, or takes no part in this answer.");
            return null;
        }
        // The same request gets the same answer only if time decides nothing.
        var limit = options.Deterministic ? options.TokenTimeout : timeout;
        using var deadline = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return gate.Read(await StateAsync(replicaOf?.Invoke(reader) ?? reader, QuestionPrompt.Encode(tokenizers.Of(reader.Id, reader.Card), question), either.Token));
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is OperationCanceledException or ApiException or TemplateException or ArgumentException)
        {
            LogUnread(name, deadline.IsCancellationRequested ? $"It took more than {limit.TotalSeconds:0.###} s." : fault.Message);
            return null;
        }
    }

    private async Task<float[]> StateAsync(ExpertPeer reader, int[] question, CancellationToken cancellationToken)
    {
        using var step = reader.Load.Begin(time);
        var turn = _turns.GetValue(reader.Channel, static _ => new(1));
        await turn.WaitAsync(cancellationToken);
        try
        {
            return await embedder.LastStateAsync(reader, question, cancellationToken);
        }
        finally
        {
            turn.Release();
        }
    }

    [LoggerMessage(LogLevel.Warning, "The gate's reader {Reader} failed to read a question, so experts are selected without it: {Reason}")]
    private partial void LogUnread(string reader, string reason);
}
