using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Strategies;

/// <summary>
/// Has the prompt read, and ends the answer without a token. A worker ends the reading when the same model gets a question.
/// For other models on its machine, and for its memory, the router does that after each batch.
/// </summary>
internal sealed class ReadAheadStrategy(AnswerPlanner planner, CompletionRunner runner, TimeProvider time, ILogger log) : IAnswerStrategy
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    public bool Takes(AnswerRun run) => run.Plan.Settings.Kind == RequestKind.ReadAhead;

    public Task WriteAsync(InferenceContext context) => runner.RunAsync(context, async writer =>
    {
        var (run, choice, idle) = (context.Run, writer.Completion.Choices[0], new IdleReplicas(planner.ModelsOf(context)));
        using var deadline = new Deadline(Timeout, time, writer.Stopped);
        try
        {
            if (run.Model.Pool.Loop is IPromptReader reader && !await reader.ReadAheadAsync(RequestOf(run, choice), GoesOn, deadline.Token))
                throw ApiErrors.NotIdle();
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw ApiErrors.NotIdle();
        }
        choice.CachedTokens = run.ReadAhead.Cached;
        choice.EndCut();
        if (writer.Outlet is { } outlet)
            await outlet.WriteAsync(new(choice), writer.Stopped);

        bool GoesOn(IReadOnlyList<ExpertPeer> replicas, PromptProgress progress)
        {
            run.ReadAhead = progress;
            return run.Model is { IsInTheWay: false, Pool.Queue.Waiting: 0 } && !idle.AreWanted(replicas);
        }
    });

    private GenerationRequest RequestOf(AnswerRun run, CompletionChoice choice)
    {
        var (plan, model, tokenizer) = (run.Plan, run.Model, run.Model.RequireTokenizer());
        return new()
        {
            Prompt = plan.Prompts[0].AsMemory(),
            Images = [.. plan.Request.Images.Zip(plan.Request.Input.Images, (file, part) => new PromptImage(file, [.. part.Tokens!], part.MaxTokens))],
            Vocabulary = tokenizer,
            OwnPrompts = plan.Request.Input is AnswerInput.Chat chat && model.Only is null ? new PromptWriter(chat, plan.Settings, model, choice, log) : null,
            MaxTokens = plan.MaxTokens,
            EndTokens = tokenizer.EndTokens,
            Only = model.Only,
            Routing = run.Routing,
            Scope = PromptScope.Of(run, plan.Prompts[0].AsSpan()),
        };
    }
}
