using System.Diagnostics;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Running;

/// <summary>
/// Tells the request's span what was asked for and what came of it, in the words of OpenTelemetry's conventions for generative AI, without the texts themselves.
/// The token loop's spans lie under it.
/// </summary>
internal static class CompletionSpan
{
    public static void Begin(AnswerPlan plan)
    {
        if (Activity.Current is not { IsAllDataRequested: true } span)
            return;
        var settings = plan.Settings;
        span.SetTag("gen_ai.operation.name", plan.Request.Input is AnswerInput.Chat ? "chat" : "text_completion");
        span.SetTag("gen_ai.provider.name", "mesh");
        span.SetTag("gen_ai.request.model", settings.Model);
        span.SetTag("gen_ai.request.max_tokens", plan.MaxTokens);
        span.SetTag("gen_ai.request.temperature", settings.Sampling.Temperature);
        span.SetTag("gen_ai.request.choice.count", settings.Choices);
        span.SetTag("gen_ai.response.id", plan.Id);
        span.SetTag("gen_ai.usage.input_tokens", plan.Prompts.Sum(p => p.Length));
        span.SetTag("mesh.stream", settings.Stream);
    }

    /// <summary>It has waited in the queue until now.</summary>
    public static void OnSlot() => Activity.Current?.AddEvent(new("turn"));

    /// <summary>It waits for its reader, and then for a slot again.</summary>
    public static void OnPause() => Activity.Current?.AddEvent(new("pause"));

    public static void End(Completion completion)
    {
        if (Activity.Current is not { IsAllDataRequested: true } span)
            return;
        span.SetTag("gen_ai.usage.output_tokens", completion.CompletionTokens);
        span.SetTag("gen_ai.response.finish_reasons", completion.Choices.Select(c => c.Finish.ToString().ToLowerInvariant()).ToArray());
    }
}
