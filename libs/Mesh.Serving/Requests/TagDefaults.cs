using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Templates;

namespace Mesh.Serving.Requests;

/// <summary>Adds to a request what the Modelfile of its <see cref="ModelTag"/> says, where the request says nothing else. <see cref="SamplingDefaults"/> has the rest.</summary>
public static class TagDefaults
{
    /// <summary>The conversation with the tag's system prompt, unless it has its own, and with the tag's messages.</summary>
    public static IReadOnlyList<ChatTurn> Turns(IReadOnlyList<ChatTurn> turns, ModelLease model) => model.Tag is { } tag ? Turns(turns, tag.System, tag.Messages) : turns;

    /// <param name="maxTokens">The longest answer that the router allows.</param>
    internal static AnswerRequest Apply(AnswerRequest request, ModelLease model, int maxTokens)
    {
        if (model.Tag is not { Parameters: var parameters } tag)
            return request;
        var settings = request.Settings;
        if (settings.MaxTokens is null && !settings.Overrides.HasFlag(TagLimits.MaxTokens) && parameters.MaxTokens is { } tokens)
            settings = settings with { MaxTokens = Math.Min(tokens, maxTokens) };
        if (settings.Stops.Count == 0 && !settings.Overrides.HasFlag(TagLimits.Stops))
            settings = settings with
            {
                Stops = [.. parameters.Stops.Select(Encoding.UTF8.GetBytes)],
                StopTokens = [.. settings.StopTokens, .. parameters.Stops.SelectMany(stop => ControlToken(stop, model.RequireTokenizer()))],
            };
        // Earlier tokens have the messages already.
        var input = request.Input is AnswerInput.Chat chat ? chat with { Turns = Turns(chat.Turns, tag.System, chat.Before is null ? tag.Messages : []) } : request.Input;
        return request with { Input = input, Settings = settings };
    }

    /// <summary>The tokens that a conversation is truncated to, with its answer.</summary>
    /// <param name="window">The model's.</param>
    internal static int Window(int window, CompletionSettings settings, ModelLease model) =>
        !settings.Overrides.HasFlag(TagLimits.ContextLength) && model.Tag?.Parameters.ContextLength is { } length ? Math.Min(window, length) : window;

    /// <summary>Ollama puts the messages before a request's own system prompt. Many chat templates refuse that, so here they follow it.</summary>
    private static ChatTurn[] Turns(IReadOnlyList<ChatTurn> turns, string? system, IReadOnlyList<TagMessage> messages)
    {
        var own = turns.TakeWhile(turn => turn.Role == "system").ToArray();
        ChatTurn[] first = own.Length == 0 && system is not null ? [new("system", system)] : own;
        return [.. first, .. messages.Select(message => new ChatTurn(message.Role, message.Content)), .. turns.Skip(own.Length)];
    }

    /// <summary>Most stops of a Modelfile are control tokens, which an answer's text does not show.</summary>
    private static int[] ControlToken(string stop, ITokenizer tokenizer) =>
        tokenizer.Encode(stop, addSpecial: false, parseSpecial: true) is [var token] && tokenizer.Piece(token).IsEmpty ? [token] : [];
}
