using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Questions;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Templates;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>
/// Runs the filters that choose experts. Where the gate finds several parts in a question, each part is asked as a turn of its own, behind the parts before it and their
/// answers. Only text passes from part to part, so each may be written by another family.
/// </summary>
internal sealed partial class PartRouter(AnswerPlanner planner, IAnswerFilter[] filters, CompletionRunner runner, ILogger log)
{
    public Task RunAsync(AnswerPlan whole, IAnswerSink sink, CancellationToken cancellationToken) =>
        filters.Before((read, inner, stop) => AnswerAsync(whole, read, inner, stop))(whole, sink, cancellationToken);

    /// <param name="isAlone">Without the earlier parts and their answers.</param>
    private static AnswerRequest RequestOf(AnswerPlan whole, IReadOnlyList<QuestionPart> parts, IReadOnlyList<string> answers, bool isAlone)
    {
        if (parts.Count == 1)
            return whole.Request;
        var chat = (AnswerInput.Chat)whole.Request.Input;
        var earlier = answers.Take(isAlone ? 0 : answers.Count).SelectMany((answer, i) => new ChatTurn[] { Asked(i), new("assistant", answer) });
        return whole.Request with { Input = chat with { Turns = [.. chat.Turns.SkipLast(1), .. earlier, Asked(answers.Count)] } };

        ChatTurn Asked(int part) => part == 0 ? chat.Turns[^1] with { Content = parts[0].Text } : new("user", parts[part].Text);
    }

    /// <param name="read">The plan of the whole question, after the filters.</param>
    private Task AnswerAsync(AnswerPlan whole, AnswerPlan read, IAnswerSink sink, CancellationToken cancellationToken)
    {
        if (read.Parts is not { } parts)
            return runner.RunAsync(read, null, sink, cancellationToken);
        var later = parts.Count > 1 && whole.Settings.Kind != RequestKind.Preview ? new LaterParts(whole, [.. parts.Select(part => part.Text)], RouteLaterAsync) : null;
        return RouteAsync(whole, parts, [], whole.Observers, RunFirstAsync, sink, cancellationToken);

        Task RunFirstAsync(AnswerPlan first, IAnswerSink inner, CancellationToken stop) => runner.RunAsync(first with { GateReaders = read.GateReaders }, later, inner, stop);

        Task RouteLaterAsync(IReadOnlyList<string> answers, Func<AnswerPlan, Task> write, CancellationToken stop) =>
            RouteAsync(whole, parts, answers, [], (next, _, _) => write(next), sink, stop);
    }

    /// <summary>Plans the part that follows <paramref name="answers"/>.</summary>
    private async Task RouteAsync(
        AnswerPlan whole, IReadOnlyList<QuestionPart> parts, IReadOnlyList<string> answers, ImmutableArray<IAnswerObserver> observers, AnswerStep write, IAnswerSink sink,
        CancellationToken cancellationToken)
    {
        var (part, request, route) = (parts[answers.Count], RequestOf(whole, parts, answers, isAlone: false), filters.Before(write));
        // A long answer may have filled the context. The part alone fits, since the whole question did.
        if (answers.Count > 0 && PromptWriter.Write(request, whole.Model)[0].Length + LaterParts.Reserve > ContextWindow.Of(whole.Model.Cards))
            request = RequestOf(whole, parts, answers, isAlone: true);
        if (part.Experts is { } experts && await HandOverAsync(whole, request, experts, answers.Count == 0 ? sink : null, cancellationToken) is { } elsewhere)
            await AnswerPlanner.RunAsync(elsewhere with { Part = part, Observers = observers }, route, sink, cancellationToken);
        else
        {
            var here = new AnswerPlan(request, whole.Model, PromptWriter.Write(request, whole.Model), whole.MaxTokens, whole.Id);
            await route(here with { Part = part, Observers = observers }, sink, cancellationToken);
        }
    }

    /// <summary>Null where those experts cannot answer it: the request's own ones do then.</summary>
    private async Task<AnswerPlan?> HandOverAsync(AnswerPlan whole, AnswerRequest request, IReadOnlyList<string> experts, IAnswerSink? sink, CancellationToken cancellationToken)
    {
        try
        {
            // A gate file is for one family.
            var settings = request.Settings with { Ensemble = request.Settings.Ensemble is { } own ? own with { GateHash = null } : null };
            var plan = await planner.PlanAsync(request with { Settings = settings }, sink, cancellationToken, (whole.Id, experts));
            if (plan.Overflow is null && plan.Prompts[0].Length < ContextWindow.Of(plan.Model.Cards) && plan.Writers.Any())
                return plan;
            plan.Model.Dispose();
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
