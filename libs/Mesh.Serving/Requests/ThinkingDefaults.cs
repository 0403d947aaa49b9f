using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Pools;

namespace Mesh.Serving.Requests;

/// <summary>Whether a model reasons where the request does not say it. See <see cref="ModelLease.ThinksUnasked"/>.</summary>
public static class ThinkingDefaults
{
    public static AnswerForm Apply(AnswerForm form, ModelLease model)
    {
        if (TemplateVariables.AsksToThink(form.Template) || form.ThoughtBudget > 0
            || (model.ThinksUnasked && !TemplateVariables.TurnsThinkingOff(form.Template)))
            return form;
        var variables = TemplateVariables.WithoutThinking(form.Template);
        if (model.Advice?.LeastEffort is { } least)
            variables[TemplateVariables.Effort] = least;
        return form with { Template = variables };
    }
}
