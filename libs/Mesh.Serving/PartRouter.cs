using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Templates;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>
/// Runs the routing filters for one request. Where the gate finds several parts in the question, each part is asked as a turn of its own, behind the parts before it and
/// their answers. Only text passes from part to part, so each may be written by another family.
/// </summary>
internal sealed partial class PartRouter(AnswerRun whole, AnswerPlanner planner, IRoutingFilter[] filters, ILogger log) : IDisposable
{
    /// <summary>Tokens that are kept back for each part that is still to come, so that one long-winded expert does not use up the answer.</summary>
    private const int ReservedTokens = 64;

    /// <summary>The observers that were there before any routing. They hear all parts.</summary>
    private readonly ImmutableArray<IAnswerObserver> _shared = whole.Observers;

    private AnswerRun? _firstPart;

    /// <summary>The run that begins the answer. All parts use its places in the queue.</summary>
    public AnswerRun First => _firstPart ?? whole;

    /// <summary>The prompts that the client is told of.</summary>
    public ImmutableArray<ImmutableArray<int>> Prompts => (IsSplit ? whole : First).Plan.Prompts;

    /// <inheritdoc cref="_shared"/>
    public IEnumerable<IAnswerObserver> SharedObservers => _shared;

    /// <summary>The first part holds a model beside that of the whole question.</summary>
    public bool HasTwoLeases => OwnLeaseOf(First) is not null;

    /// <summary>A preview shows only who would begin.</summary>
    private bool IsSplit => whole.Parts.Count > 1 && whole.Plan.Settings.Kind != RequestKind.Preview;

    /// <summary>Routes the whole question, and then its first part if the gate has found any.</summary>
    /// <param name="sink">Is told if the first part waits for its model.</param>
    public async Task RouteFirstAsync(IAnswerSink sink, CancellationToken cancellationToken)
    {
        await RouteAsync(whole, cancellationToken);
        if (whole.Parts.Count == 0)
            return;
        _firstPart = await PlanPartAsync([], sink, cancellationToken);
        _firstPart.GateReaders = whole.GateReaders;
        await RouteAsync(_firstPart, cancellationToken);
    }

    /// <summary>Writes one choice to its end. The choices of a request do this at the same time, and each has its own later parts.</summary>
    public async Task WriteAsync(ChoiceWriter writer, CancellationToken cancellationToken)
    {
        if (!IsSplit)
        {
            await writer.WriteWholeAsync(First, cancellationToken);
            return;
        }
        var (choice, shared, answers) = (writer.Choice, writer.Observe(_shared), new List<string>());
        while (choice.Finish == FinishReason.None)
        {
            var (part, isFirst, following) = (whole.Parts[answers.Count], answers.Count == 0, whole.Parts.Count - answers.Count - 1);
            var run = isFirst ? First : await PlanPartAsync(answers, null, cancellationToken);
            using var lease = isFirst ? null : OwnLeaseOf(run);
            if (!isFirst)
                await RouteAsync(run, cancellationToken);
            choice.Loss = choice.Loss.Max(run.Plan.Loss);
            var left = First.Plan.MaxTokens - choice.TokenCount;
            var maxTokens = left - following * Math.Min(ReservedTokens, left / (following + 1));
            IChoiceObserver[] observers = [.. shared, .. writer.Observe(run.Observers[_shared.Length..])];
            answers.Add(await writer.WritePartAsync(run, part.Text, observers, maxTokens, isLast: following == 0, cancellationToken));
        }
    }

    public void Dispose() => OwnLeaseOf(First)?.Dispose();

    /// <summary>Null where the run uses the request's lease, which outlives the parts.</summary>
    private ModelLease? OwnLeaseOf(AnswerRun run) => run.Model == whole.Model ? null : run.Model;

    private async Task RouteAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        foreach (var filter in filters)
            await filter.RouteAsync(run, cancellationToken);
    }

    /// <summary>Plans the part that follows <paramref name="answers"/>.</summary>
    private async Task<AnswerRun> PlanPartAsync(List<string> answers, IAnswerSink? sink, CancellationToken cancellationToken)
    {
        var (part, model, request) = (whole.Parts[answers.Count], whole.Model, RequestOf(answers.Count, answers));
        // A long answer may have filled the context. The part alone fits, since the whole question did.
        if (answers.Count > 0 && PromptWriter.Write(request, model)[0].Length + ReservedTokens > ContextWindow.Of(model.Cards))
            request = RequestOf(answers.Count, []);
        var run = part.Experts is { } experts ? await HandOverAsync(request, experts, sink, cancellationToken) : null;
        run ??= new(new(request, model, PromptWriter.Write(request, model, out var loss), whole.Plan.MaxTokens, whole.Plan.Id, loss), model);
        (run.Part, run.Observers, run.Spread) = (part, _shared, whole.Spread);
        return run;
    }

    /// <summary>The request with one part as its last turn, behind the parts that <paramref name="answers"/> answer.</summary>
    private AnswerRequest RequestOf(int part, List<string> answers)
    {
        var request = whole.Plan.Request;
        if (whole.Parts.Count == 1)
            return request;
        var chat = (AnswerInput.Chat)request.Input;
        var turns = chat.Turns.SkipLast(1).ToList();
        foreach (var (i, answer) in answers.Index())
            turns.AddRange(TurnOf(chat, i), new ChatTurn("assistant", answer));
        return request with { Input = chat with { Turns = [.. turns, TurnOf(chat, part)] } };
    }

    private ChatTurn TurnOf(AnswerInput.Chat chat, int part) => part == 0 ? chat.Turns[^1] with { Content = whole.Parts[0].Text } : new("user", whole.Parts[part].Text);

    /// <summary>A run with a lease on those experts. Null where they cannot answer: the request's own experts do then.</summary>
    private async Task<AnswerRun?> HandOverAsync(AnswerRequest request, IReadOnlyList<string> experts, IAnswerSink? sink, CancellationToken cancellationToken)
    {
        try
        {
            // A gate file is for one family.
            var settings = request.Settings with { Ensemble = request.Settings.Ensemble is { } own ? own with { GateHash = null } : null };
            var run = await planner.PlanAsync(
                request with { Settings = settings }, whole.Model.Meter, sink, cancellationToken, (whole.Plan.Id, experts));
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
