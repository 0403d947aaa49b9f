using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.TokenLoop;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Serving.Running;

internal static class GenerationErrors
{
    /// <summary>What a failure of the token loop is to a client; null when it is a defect or the client's own leaving.</summary>
    public static ApiException? FromGeneration(Exception exception, string promptParameter, ContextLimit cause = ContextLimit.Model) => exception switch
    {
        ApiException api => api,
        NoExpertException none => ApiErrors.NoExperts(none.Message),
        ContextLengthException length => ApiErrors.ContextLength(promptParameter, length.PromptTokens, length.Limit, cause),
        ConversationRefusedException refused => ApiErrors.Invalid("messages", $"The model's chat template refuses this conversation: {refused.Message}", "conversation_refused"),
        TemplateException fault => ApiErrors.Invalid("messages", fault.Message, "chat_template_failed"),
        ConstraintException => new(ErrorKind.Internal, "The requested form of the answer could not be kept.", code: "constraint_failed"),
        _ => null,
    };
}
