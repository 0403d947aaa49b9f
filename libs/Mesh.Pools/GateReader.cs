using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Templates.Refusals;
using Microsoft.Extensions.Options;
using Router.Api.Features.Governance.Routing;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Mesh.Pools;

/// <summary>Has the reader of a session's gate read the question, where the gate chooses by that. An answer never fails for it: it goes on without.</summary>
internal sealed partial class GateReader(IEmbedder embedder, TokenizerSource tokenizers, IOptions<RouterOptions> limits, TimeProvider time, ILogger<GateReader> log)
    : IDisposable
{
    /// <summary>Of a prompt that is no conversation, so many of the last tokens are the question.</summary>
    private const int MostTokens = 1024;

    /// <summary>
    /// An actor takes one call at a time, and a call has a shorter deadline than a question. Were a burst to wait at the actor, its last questions would go
    /// unread and be put to every expert, just when the mesh is busiest.
    /// </summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The last thing that the user said, or the end of a text.</summary>
    public static string QuestionOf(IReadOnlyList<ChatTurn>? turns, int[] prompt, ModelTokenizer tokenizer) =>
        turns?.LastOrDefault(turn => turn.Role == "user")?.Content ?? tokenizer.Decode(prompt.AsSpan(Math.Max(0, prompt.Length - MostTokens)));

    /// <summary>Gives the session what its gate makes of the question. Nothing is read where there is no choice.</summary>
    public async ValueTask ReadAsync(MeshSession session, string question, CancellationToken cancellationToken)
    {
        if (session.Current is not { Options: { Gate: GateKind.Learned } options, GateModel: { Question.Reader: var name } gate }
            || session.Peers.ToArray() is not { Length: > 1 } peers || peers[0].Tokenizer != gate.Tokenizer)
            return;
        if (Array.Find(peers, peer => peer.Id.Value == name) is not { } reader)
        {
            LogUnread(name, "It is not ready, or takes no part in this answer.");
            return;
        }
        // The same request gets the same answer only if time decides nothing.
        var limit = options.Deterministic ? options.TokenTimeout : limits.Value.QuestionTimeout;
        using var deadline = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            session.Follow(gate.Read(await StateAsync(reader, QuestionPrompt.Encode(tokenizers.Of(reader), question), either.Token)));
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is OperationCanceledException or ApiException or TemplateException or ArgumentException)
        {
            LogUnread(name, deadline.IsCancellationRequested ? $"It took more than {limit.TotalSeconds:0.###} s." : fault.Message);
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<float[]> StateAsync(ExpertPeer reader, int[] question, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            return await embedder.LastStateAsync(reader, question, cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    [LoggerMessage(LogLevel.Warning, "The gate's reader {Reader} did not read a question, so the experts are chosen without it: {Reason}")]
    private partial void LogUnread(string reader, string reason);
}
