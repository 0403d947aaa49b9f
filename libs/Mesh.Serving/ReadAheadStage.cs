using Mesh.Contracts.Requests;
using Mesh.Contracts.Steps;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving;

/// <summary>
/// Keeps a request that reads ahead to spare memory and trusted machines. It drops the settings that only concern an answer,
/// so a client can send the same request that it will ask with.
/// </summary>
public sealed class ReadAheadStage(ModelDirectory models) : IInferenceStage
{
    private const string Field = CompletionSettings.ReadAheadField;

    public Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        var (request, settings) = (context.Request, context.Request.Settings);
        if (settings.Kind != RequestKind.ReadAhead)
            return next(context);
        if (ConflictOf(request) is { } reason)
            throw ApiErrors.Invalid(Field, $"Invalid '{Field}': {reason}");
        settings = settings with
        {
            SpareOnly = true,
            Ensemble = (settings.Ensemble ?? new()) with { OwnMachines = true, SkipsLearning = true },
            Choices = 1,
            Candidates = 1,
            Samples = null,
            Escalate = null,
            Race = null,
            Echo = false,
            Receipt = false,
            // An override is good for one request, which must be the question.
            Labels = settings.Labels with { Override = null },
        };
        return next(context with { Request = request with { Settings = settings } });
    }

    private string? ConflictOf(AnswerRequest request) => request switch
    {
        { Settings.Caching: PromptCaching.Off } => "with 'cache_prompt': false, no later request could use what is read.",
        { Input: AnswerInput.Text { Texts.Count: > 1 } } => "it takes one prompt. Send a request for each.",
        _ when models.ConsensusOf(request.Settings.Model) is not null => "the model is a consensus. Name one of its members.",
        _ => null,
    };
}
