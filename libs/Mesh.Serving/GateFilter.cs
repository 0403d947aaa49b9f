using Mesh.Ensemble.Gating;
using Mesh.Pools;
using Mesh.Pools.Questions;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving;

/// <summary>Puts the request's own settings over the pool's, and has the gate read the conversation.</summary>
public sealed class GateFilter : IAnswerFilter
{
    public bool Routes => true;

    public async Task RunAsync(AnswerPlan plan, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken)
    {
        if (plan.Settings.Ensemble is { Settings.IsEmpty: false } own)
            plan = plan.Amended(routing => routing with { Options = own.Over(routing.Options) });
        if (plan.Part is { } part)
            plan = Scored(plan, part.Scores);
        else if (plan is { Question: not null, Settings.MaxTokens: not 0, Model.Only: null })
        {
            var reading = await plan.Model.Pool.GateReader.ReadAsync(plan.Model.Pool, plan.Routing.Current, ConversationOf(plan), cancellationToken);
            plan = plan with { GateReaders = reading.Readers };
            plan = reading.Parts switch
            {
                [] => plan,
                [{ Experts: null } whole] => Scored(plan, whole.Scores),
                var parts => plan with { Parts = parts },
            };
        }
        await next(plan, sink, cancellationToken);
    }

    public ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) =>
        new(pool.GateReader.ExampleReader is { } reader ? [reader.Value] : []);

    /// <summary>The scores hold also under another gate that reads questions: a running answer keeps its expert. They do not outlive a vote for a gate of another kind.</summary>
    private static AnswerPlan Scored(AnswerPlan plan, QuestionScores scores)
    {
        var gate = plan.Routing.Current.GateModel;
        return plan.Amended(routing => routing.GateModel == gate || routing.GateModel?.Question is not null ? routing with { Question = scores } : routing);
    }

    private static Conversation ConversationOf(AnswerPlan plan)
    {
        var (settings, chat) = (plan.Settings, plan.Request.Input as AnswerInput.Chat);
        var earlier = chat?.Turns.Where(turn => turn.Role == "user").SkipLast(1).Select(turn => turn.Content) ?? [];
        // The mesh's own work is about one pool, and token ids mean something else in another family.
        var mayLeave = chat is { KeepsFamily: false } && settings is { Kind: not RequestKind.Background, StopTokens.Count: 0, Sampling.LogitBias: null or { Count: 0 } };
        var isFreeText = settings is { Form: { Grammar: null, Tools: null }, LeastTokens: 0, Echo: false };
        var isAlone = plan.Routing.Current is IGovernedRouting { EffectivePhase: 0 };
        return new(plan.Question!, earlier)
        {
            MaySplit = isFreeText && settings.Kind != RequestKind.Background && chat is { End: ChatEnd.NewAnswer, Turns: [.., { Role: "user" }] },
            Reaches = expert => !isAlone && plan.Model.Reaches(expert, mayLeave),
        };
    }
}
