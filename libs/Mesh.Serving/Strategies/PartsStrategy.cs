using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Racing;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Templates;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Strategies;

/// <summary>
/// Where the gate finds several parts in the question, each part is asked as a turn of its own, behind the parts before it and their answers.
/// Only text passes from part to part, so each may be written by another family. A question for another family's expert is one such part.
/// </summary>
internal sealed class PartsStrategy(AnswerPlanner planner, CompletionRunner runner, ILogger log) : IAnswerStrategy
{
    public bool Takes(AnswerRun run) => run.Parts.Count > 0;

    public Task WriteAsync(InferenceContext context) => new PartWriter(context, planner, log).WriteAsync(runner);
}

/// <summary>Plans, routes and writes the parts of one request.</summary>
internal sealed partial class PartWriter(InferenceContext context, AnswerPlanner planner, ILogger log)
{
    /// <summary>Tokens that are kept back for each part that is still to come, so that one long-winded expert does not use up the answer.</summary>
    private const int ReservedTokens = 64;

    private readonly AnswerRun _whole = context.Run;

    /// <summary>A preview shows only who would begin.</summary>
    private bool IsSplit => _whole.Parts.Count > 1 && _whole.Plan.Settings.Kind != RequestKind.Preview;

    /// <summary>All parts use the first one's places in the queue.</summary>
    public async Task WriteAsync(CompletionRunner runner)
    {
        var first = await PlanPartAsync([], context);
        using var lease = OwnLeaseOf(first);
        first.GateReaders = _whole.GateReaders;
        try
        {
            await planner.RouteAsync(first, context.Cancellation);
            await runner.RunAsync(context with { Run = first }, async writer =>
            {
                if (first.Plan.Settings.Race > 1)
                    await Race.TellAloneAsync(first, RaceRules.WhyNot(first)!, context.Sink, writer.Stopped);
                await (IsSplit ? writer.WriteEachAsync((choice, token) => WriteAsync(first, choice, token)) : writer.WriteWholeAsync());
            }, (IsSplit ? _whole : first).Plan.Prompts, hasTwoLeases: lease is not null);
        }
        // Only the lease that has entered the queue knows of a halt, and the first part may have its own.
        catch (OperationCanceledException) when (!context.Cancellation.IsCancellationRequested && first.Model.StopReason is { } reason)
        {
            throw reason;
        }
    }

    /// <summary>Writes one choice to its end. The choices of a request do this at the same time, and each has its own later parts.</summary>
    private async Task WriteAsync(AnswerRun first, ChoiceWriter writer, CancellationToken cancellationToken)
    {
        var (choice, shared, answers) = (writer.Choice, writer.Observe(_whole.SharedObservers), new List<string>());
        while (choice.Finish == FinishReason.None)
        {
            var (part, isFirst, following) = (_whole.Parts[answers.Count], answers.Count == 0, _whole.Parts.Count - answers.Count - 1);
            var run = isFirst ? first : await PlanPartAsync(answers, context with { Sink = IAnswerSink.None, Cancellation = cancellationToken });
            using var lease = isFirst ? null : OwnLeaseOf(run);
            if (!isFirst)
                await planner.RouteAsync(run, cancellationToken);
            choice.Loss = choice.Loss.Max(run.Plan.Loss);
            var left = first.Plan.MaxTokens - choice.TokenCount;
            var maxTokens = left - following * Math.Min(ReservedTokens, left / (following + 1));
            IChoiceObserver[] observers = [.. shared, .. writer.Observe(run.Observers[_whole.SharedObservers.Length..])];
            answers.Add(await writer.WritePartAsync(run, part.Text, observers, maxTokens, isLast: following == 0, cancellationToken));
        }
    }

    /// <summary>Null where the run uses the request's lease, which outlives the parts.</summary>
    private ModelLease? OwnLeaseOf(AnswerRun run) => run.Model == _whole.Model ? null : run.Model;

    /// <summary>Plans the part that follows <paramref name="answers"/>.</summary>
    private async Task<AnswerRun> PlanPartAsync(List<string> answers, InferenceContext asking)
    {
        var (part, model, request) = (_whole.Parts[answers.Count], _whole.Model, RequestOf(answers.Count, answers));
        // A long answer may have filled the context. The part alone fits, since the whole question did.
        if (answers.Count > 0 && PromptWriter.Write(request, model)[0].Length + ReservedTokens > ContextWindow.Of(model.Cards))
            request = RequestOf(answers.Count, []);
        var run = part.Experts is { } experts ? await HandOverAsync(request, experts, asking) : null;
        run ??= new(new(request, model, PromptWriter.Write(request, model, out var loss), _whole.Plan.MaxTokens, _whole.Plan.Id, loss), model);
        (run.Part, run.Observers, run.Spread) = (part, _whole.SharedObservers, _whole.Spread);
        return run;
    }

    /// <summary>The request with one part as its last turn, behind the parts that <paramref name="answers"/> answer.</summary>
    private AnswerRequest RequestOf(int part, List<string> answers)
    {
        var request = _whole.Plan.Request;
        if (_whole.Parts.Count == 1)
            return request;
        var chat = (AnswerInput.Chat)request.Input;
        var turns = chat.Turns.SkipLast(1).ToList();
        foreach (var (i, answer) in answers.Index())
            turns.AddRange(TurnOf(chat, i), new ChatTurn("assistant", answer));
        return request with { Input = chat with { Turns = [.. turns, TurnOf(chat, part)] } };
    }

    private ChatTurn TurnOf(AnswerInput.Chat chat, int part) => part == 0 ? chat.Turns[^1] with { Content = _whole.Parts[0].Text } : new("user", _whole.Parts[part].Text);

    /// <summary>A run with a lease on those experts. Null where they cannot answer: the request's own experts do then.</summary>
    private async Task<AnswerRun?> HandOverAsync(AnswerRequest request, IReadOnlyList<string> experts, InferenceContext asking)
    {
        try
        {
            // A gate file is for one family.
            var settings = request.Settings with { Ensemble = request.Settings.Ensemble is { } own ? own with { GateHash = null } : null };
            var run = await planner.PlanAsync(asking with { Request = request with { Settings = settings } }, (_whole.Plan.Id, experts));
            if (run.Overflow is null && run.Plan.Prompts[0].Length < PromptLimits.WindowOf(run.Writers) && run.Writers.Any())
                return run;
            run.Model.Dispose();
            LogKept(experts[0], "It is not ready, or the conversation does not fit its context.");
        }
        catch (ApiException fault)
        {
            LogKept(experts[0], fault.Message);
        }
        return null;
    }

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} cannot take a question of its field, so others answer it: {Reason}")]
    private partial void LogKept(string expert, string reason);
}
