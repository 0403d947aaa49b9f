using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Fields;

/// <summary>Says what a program cannot do.</summary>
internal sealed class Refusals(string program)
{
    public const string Continues = "continue_final_message", Schema = "response_format", Thinking = "enable_thinking", Effort = "reasoning_effort", Budget = "reasoning_budget";

    /// <param name="cannot">Follows "which cannot".</param>
    public ApiException Of(string field, string cannot = "apply it", string advice = "Leave it out") =>
        ApiErrors.Unsupported(field, $"Unsupported value: '{field}'. This model runs on {program}, which cannot {cannot}. {advice}, or use another model.");

    /// <inheritdoc cref="Of"/>
    public void If(bool isRefused, string field, string cannot = "apply it", string advice = "Leave it out")
    {
        if (isRefused)
            throw Of(field, cannot, advice);
    }

    /// <summary>For a program that cannot limit reasoning. Anthropic's clients always send a budget, and most answers stay within it.</summary>
    public Action<ServerEvent> BeyondBudget(ServerRequest request)
    {
        var (tokens, isInText) = (0, false);
        return piece =>
        {
            isInText = piece.Text == "<think>" || (isInText && piece.Text != "</think>");
            If((piece.Kind == ServerEventKind.Reasoning || isInText) && ++tokens > request.ReasoningBudget, Budget, "end reasoning that has reached it", "Raise it");
        };
    }

    /// <summary>For a field that a program may ignore. Only the answer shows whether the model reasons.</summary>
    public Action<ServerEvent> AnyReasoning(string field) =>
        piece => If(piece is { Kind: ServerEventKind.Reasoning } or { Text: "<think>" }, field);

    public void ContinuingIf(bool isRefused, string what) => If(isRefused, Continues, $"continue {what}", "End with a user's message");

    /// <summary>For a program that takes such a message as the start of its answer.</summary>
    public void TrailingAssistant(ServerRequest request) =>
        If(request is { Continues: false, Messages: [.., { Role: "assistant" }] }, "messages", "begin a new answer after an assistant's message", "End with a user's message");

    /// <summary>For a program that takes no variables for the template.</summary>
    public void OtherVariables(ServerRequest request) => If(request.Variables.Any(variable => variable.Key is not (Thinking or Effort)), "chat_template_kwargs");
}
