using Mesh.Ensemble.Gating;
using Mesh.Pools;
using Mesh.Pools.Questions;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving;

/// <summary>Puts the request's own settings over the pool's, and has the gate read the conversation.</summary>
public sealed class GateFilter : IRoutingFilter
{
    public async ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        if (run.Plan.Settings.Ensemble is { Settings.IsEmpty: false } own)
            run.AmendRouting(routing => routing with { Options = own.Over(routing.Options) });
        if (run.Part is { } part)
            AddScores(run, part.Scores);
        else if (run is { Plan: { Question: not null, Settings: { MaxTokens: not 0, Kind: not RequestKind.ReadAhead } }, Model.Only: null })
        {
            var reading = await run.Model.Pool.GateReader.ReadAsync(run.Model.Pool, run.Routing.Current, ConversationOf(run), cancellationToken);
            run.GateReaders = reading.Readers;
            if (reading.Parts is [{ Experts: null } whole])
                AddScores(run, whole.Scores);
            else
                run.Parts = reading.Parts;
        }
        // Also where the question could not be read: by the evidence alone, a weak specialist would lead outside of its field.
        if (run.Model.Leader is not null)
            run.AmendRouting(routing => run.Model.Specialists.Where(one => routing.Question?.IsFor(one.Value) != true).ToList() is [_, ..] idle
                ? routing with { Experts = routing.Experts.And(new(null, idle)) }
                : routing);
    }

    public ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) =>
        new(pool.GateReader.ExampleReader is { } reader ? [reader.Value] : []);

    /// <summary>The scores hold also under another gate that reads questions: a running answer keeps its expert. They do not outlive a vote for a gate of another kind.</summary>
    private static void AddScores(AnswerRun run, QuestionScores scores)
    {
        var gate = run.Routing.Current.GateModel;
        run.AmendRouting(routing => routing.GateModel == gate || routing.GateModel?.Question is not null ? routing with { Question = scores } : routing);
    }

    private static Conversation ConversationOf(AnswerRun run)
    {
        var (settings, chat) = (run.Plan.Settings, run.Plan.Request.Input as AnswerInput.Chat);
        var earlier = chat?.Turns.Where(turn => turn.Role == "user").SkipLast(1).Select(turn => turn.Words) ?? [];
        // The mesh's own work is about one pool, and token ids mean something else in another family.
        var mayLeave = chat is { KeepsFamily: false } && settings is { Kind: not RequestKind.Background, StopTokens.Count: 0, Sampling.LogitBias: null or { Count: 0 } };
        var isFreeText = settings is { Form: { Grammar: null, Tools: null }, LeastTokens: 0, Echo: false };
        var isAlone = run.Routing.Current is IGovernedRouting { EffectivePhase: 0 };
        return new(run.Plan.Question!, earlier)
        {
            MaySplit = isFreeText && !run.Model.Sees && settings.Kind != RequestKind.Background && chat is { End: ChatEnd.NewAnswer, Turns: [.., { Role: "user" }] },
            LeaderOver = expert => run.Model.Specialists.Contains(expert) ? run.Model.Leader : null,
            HasMemory = run.Plan.Request.Added is { AreEarlier: false },
            Reaches = expert => !isAlone && run.Model.Reaches(expert, mayLeave),
        };
    }
}
