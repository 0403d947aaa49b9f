using System.Runtime.CompilerServices;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools.Servers;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Running;

/// <summary>Has another server write a choice. If that server fails, the next one begins again, or continues the text that the client has seen.</summary>
internal sealed partial class ServerSource(TimeProvider time, ILogger log) : IAnswerSource
{
    public async IAsyncEnumerable<AnswerEvent.Grown> WriteAsync(ChoiceRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (run, grown, answer) = (request.Run, new AnswerEvent.Grown(request.Choice), new ServerAnswer(request));
        var planned = RequestOf(request);
        // A server that shortens the conversation itself could drop a memory that the response names.
        var asked = answer.WithLimit(planned) with { Truncates = planned.Truncates && run.Plan.Request.Added is null };
        var servers = new ServerChoice(() => run.Model.Pool.Experts.Peers.Where(run.Routing.Current.Experts.Admits), ServerRequests.PrefixesOf(asked), time);
        using var turn = run.Plan.Settings.Kind == RequestKind.Background ? await run.Model.Pool.Queue.Background.EnterAsync(1, cancellationToken) : null;
        while (true)
        {
            if (answer.RestOf(asked) is not { } rest || (answer.HasBegun && !servers.HasNext))
                // Some refusals show only in the answer, such as a call that was not forced.
                throw servers.Refusal ?? new(ErrorKind.Unavailable, $"The answer is incomplete, and no other server can continue it. {servers.Failure}", code: "server_failed");
            using var attempt = servers.Next(cancellationToken);
            request.Observer.OnAsked(attempt.Peer);
            var prediction = attempt.Peer.IsUntrusted ? null : asked.Prediction;
            var reply = run.Plan.Request.Input is AnswerInput.Chat chat
                ? new ServerChat(chat, run.Plan.Settings, asked with { Prediction = prediction }, attempt)
                {
                    Added = run.Plan.Request.Added,
                    Choice = request.Choice,
                }.AnswerAsync(fitted => answer.RestOf(fitted)!)
                : attempt.Server.AnswerAsync(rest with { Model = attempt.Model }, attempt.Stopped);
            await using var events = reply.GetAsyncEnumerator(attempt.Stopped);
            while (await ReadAsync(events, attempt, servers, cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                answer.Add(events.Current, attempt);
                yield return grown;
                if (answer.IsOver)
                    yield break;
            }
            answer.OnFailed(attempt);
            if (!answer.IsOver)
                continue;
            yield return grown;
            yield break;
        }
    }

    public Task EchoAsync(AnswerRun run, CompletionChoice choice, CancellationToken cancellationToken)
    {
        choice.Echo(PlannedOf(run.Plan, choice).Prompt!, [], null);
        return Task.CompletedTask;
    }

    private static ServerRequest PlannedOf(AnswerPlan plan, CompletionChoice choice) => plan.ForServers![choice.Index / plan.Settings.Candidates];

    private static ServerRequest RequestOf(ChoiceRequest request)
    {
        var (settings, planned) = (request.Run.Plan.Settings, PlannedOf(request.Run.Plan, request.Choice));
        var options = planned.Options.DeepClone().AsObject();
        // Answers to one prompt must differ though they share a seed.
        if (settings.Sampling.Seed is { } seed)
            options[ServerOptions.Seed] = unchecked(seed + request.Choice.Index % settings.Candidates);
        // Servers do not tell whether a stop string has ended an answer. Where that matters, the choice finds it itself.
        var stopsHere = settings.NamesStop || settings.KeepsStop || !request.IsLast
            || settings.MinIndent > 0 || settings.MaxTime is not null;
        return planned with
        {
            Options = options,
            Stops = stopsHere ? [] : [.. settings.Stops.Select(Encoding.UTF8.GetString)],
            WantsEarlyUsage = stopsHere,
        };
    }

    /// <returns>False: the server has failed or refused.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReadAsync(IAsyncEnumerator<ServerEvent> events, ServerAttempt attempt, ServerChoice servers, CancellationToken cancellationToken)
    {
        try
        {
            return await events.MoveNextAsync() ? true : throw new ServerException("Its answer has no end.");
        }
        catch (Exception fault) when (ServerChoice.IsOfServer(fault))
        {
            cancellationToken.ThrowIfCancellationRequested();
            servers.OnFailed(attempt, fault);
            if (fault is not ApiException)
                LogFailed(attempt.Peer.Replica.Name.Value, attempt.Pieces);
            return false;
        }
    }

    /// <summary>Without the server's message, which may quote the prompt.</summary>
    [LoggerMessage(LogLevel.Warning, "The server of {Replica} failed a request after {Tokens} tokens")]
    private partial void LogFailed(string replica, int tokens);
}
