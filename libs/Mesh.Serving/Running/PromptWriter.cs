using Mesh.Chat;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Mesh.Templates.Refusals;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Running;

/// <summary>Turns a request's input into tokens: once for its model, and again for each expert of a mixture that reads conversations in a markup of its own.</summary>
internal sealed partial class PromptWriter(AnswerInput.Chat chat, CompletionSettings settings, ModelLease model, CompletionChoice choice, ILogger log)
    : IOwnPrompts
{
    /// <exception cref="ApiException">The model cannot read this input.</exception>
    public static IReadOnlyList<int[]> Write(AnswerRequest request, ModelLease model) => Write(request, model, out _);

    /// <inheritdoc cref="Write(AnswerRequest, ModelLease)"/>
    public static IReadOnlyList<int[]> Write(AnswerRequest request, ModelLease model, out PromptLoss loss)
    {
        (int[] Tokens, PromptLoss Loss)[] prompts = request.Input switch
        {
            AnswerInput.Chat chat => [Write(chat, request.Settings, model, model.RequireTokenizer())],
            AnswerInput.Text text => [.. text.Texts.Select(one => Write(one, text.KeptStart, request.Settings, model))],
            AnswerInput.Infill gap when Write(gap, model.RequireTokenizer()) is { } prompt => [(prompt, default)],
            _ => throw new ApiException(ErrorKind.NotSupported, "This model does not support fill-in-the-middle. Use a code model."),
        };
        loss = new(prompts.Sum(prompt => prompt.Loss.DroppedMessages), prompts.Sum(prompt => prompt.Loss.TruncatedInputs));
        return Array.ConvertAll(prompts, prompt => prompt.Tokens);
    }

    public OwnPrompt? Of(ExpertPeer expert)
    {
        var common = model.RequireTokenizer();
        try
        {
            var own = model.Pool.Tokenizers!.Of(expert.Id, expert.Card);
            // Calls have one form in an answer: whoever was taught another reads how the mesh writes them.
            if (own == common || (settings.Form.Tools is not null && own.Calls != common.Calls))
                return null;
            var (prompt, loss) = Write(chat, settings, model, own);
            choice.Loss = choice.Loss.Max(loss);
            return new(prompt, [.. own.EndTokens.Where(end => !common.EndTokens.Contains(end))], common.End,
                PromptScope.PublicLength(chat, settings, model, own, prompt));
        }
        catch (Exception fault) when (fault is TemplateException or ApiException)
        {
            // It takes part all the same: as long as the others can read the conversation, so can it.
            LogOtherMarkup(expert.Id, fault.Message);
            return null;
        }
    }

    private static (int[], PromptLoss) Write(RawText text, int? keptStart, CompletionSettings settings, ModelLease model)
    {
        var (prompt, window) = (text.Encode(model.RequireTokenizer()), ContextWindow.Of(model.Cards));
        // An image cannot be cut.
        if (keptStart is not { } kept || window <= 0 || prompt.Length < window || text.Images.Count > 0)
            return (prompt, default);
        var room = Math.Min(Truncation.RoomIn(window, settings.MaxTokens), window - 1);
        kept = Math.Min(Math.Max(kept, prompt[0] == model.RequireTokenizer().Begin ? 1 : 0), room / 2);
        return ([.. prompt[..kept], .. Truncation.Newest(room - kept, prompt[kept..])], new(0, TruncatedInputs: 1));
    }

    /// <summary>With nothing behind the gap, the markup ends in the two tokens that enclose that text.</summary>
    private static int[]? Write(AnswerInput.Infill gap, ITokenizer tokenizer) =>
        tokenizer.EncodeInfill(gap.Before, "", gap.Files) is [.. var start, var suffix, var middle]
            ? [.. start, .. tokenizer.Encode(gap.Prompt, parseSpecial: true), suffix, .. tokenizer.Encode(gap.Behind), middle]
            : null;

    private static (int[], PromptLoss) Write(AnswerInput.Chat chat, CompletionSettings settings, ModelLease model, ITokenizer tokenizer)
    {
        if (!chat.Truncates)
            return (Behind(chat.Before, ChatPrompt.Encode(tokenizer, chat.Turns, settings.Form, chat.End), int.MaxValue, tokenizer), default);
        var window = ContextWindow.Of(model.Cards) is > 0 and var length ? length : int.MaxValue;
        var wanted = TagDefaults.Window(window, settings, model);
        var (limit, room) = (Truncation.LimitIn(wanted, settings.MaxTokens), Truncation.RoomIn(wanted, settings.MaxTokens));
        var (prompt, dropped) = Truncation.Encode(limit, room, tokenizer, chat.Turns, settings.Form, chat.End);
        // A long last turn leaves the answer what is left.
        if (prompt.Length >= window)
            (prompt, dropped) = Truncation.Encode(window - 1, window - 1, tokenizer, chat.Turns, settings.Form, chat.End);
        var whole = Behind(chat.Before, prompt, int.MaxValue, tokenizer);
        var fitted = whole.Length <= limit ? whole : Behind(chat.Before, prompt, room, tokenizer);
        return (fitted, new(dropped, fitted.Length < whole.Length ? 1 : 0));
    }

    /// <summary>The prompt behind the newest of the earlier tokens, as far as there is room.</summary>
    private static int[] Behind(RawText? before, int[] prompt, int room, ITokenizer tokenizer)
    {
        if (before?.Encode(tokenizer) is not [var first, ..] earlier)
            return prompt;
        // Only the whole text has a begin token, and the earlier answer needs its end.
        var begin = prompt is [var own, ..] && own == tokenizer.Begin && first == own ? 1 : 0;
        int[] ended = tokenizer.End < 0 || earlier[^1] == tokenizer.End ? earlier[begin..] : [.. earlier[begin..], tokenizer.End];
        return [.. prompt[..begin], .. Truncation.Newest(room - prompt.Length, ended), .. prompt[begin..]];
    }

    [LoggerMessage(LogLevel.Information, "Expert {Expert} uses the mesh's chat template instead of its own: {Reason}")]
    private partial void LogOtherMarkup(ExpertId expert, string reason);
}
