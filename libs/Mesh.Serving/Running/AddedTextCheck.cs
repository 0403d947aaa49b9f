using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Running;

/// <summary>Checks that a model reads the <see cref="AddedTexts"/> of a request whole, and as text.</summary>
internal static partial class AddedTextCheck
{
    /// <summary>The texts must leave the answer so many tokens, or a quarter of a small context.</summary>
    private const int AnswerRoom = 256;

    /// <returns>The request with its <see cref="AddedTexts.OriginalTokens"/>.</returns>
    /// <exception cref="ApiException">Invalid: the request can be answered only without the texts.</exception>
    public static AnswerRequest Apply(AnswerRequest request, ModelLease model, int maxTokens)
    {
        if (request.Added is not { } added)
            return request;
        if (added.Texts.Any(text => BecomesMarkup(text, request, model)) || !(model.Tokenizer is null || Fits(request, model, maxTokens)))
            throw ApiErrors.Invalid(request.Input.Field, "The model cannot read the memories: they do not fit its context, or they contain its control tokens.");
        if (model.Tokenizer is null || added.Original is AnswerInput.Chat { KeepsFamily: false })
            return request;
        var original = TagDefaults.Apply(request with { Input = added.Original }, model, maxTokens);
        return request with { Added = added with { OriginalTokens = PromptWriter.Write(original, model)[0] } };
    }

    /// <summary>Other servers read control tokens anywhere, and their vocabularies are unknown.</summary>
    private static bool BecomesMarkup(string text, AnswerRequest request, ModelLease model) => model.Tokenizer is null ? UsualControlToken().IsMatch(text)
        : request.Input is AnswerInput.Text { Texts: [{ ReadsMarkup: true }] }
            && !model.Tokenizer.Encode(text, addSpecial: false, parseSpecial: true).SequenceEqual(model.Tokenizer.Encode(text, addSpecial: false, parseSpecial: false));

    private static bool Fits(AnswerRequest request, ModelLease model, int maxTokens)
    {
        var (prompt, window) = (PromptWriter.Write(request, model)[0], ContextWindow.Of(model.Cards));
        if (window > 0 && prompt.Length + Math.Min(maxTokens, Math.Min(AnswerRoom, window / 4)) > window)
            return false;
        // Truncation may have dropped them. Some tokenizers do not give every text back, so the length is compared too.
        return request.Input is not AnswerInput.Chat { Truncates: true } chat || request.Added!.Texts.All(model.Tokenizer!.Decode(prompt).Contains)
            || PromptWriter.Write(request with { Input = chat with { Truncates = false } }, model)[0].Length == prompt.Length;
    }

    [GeneratedRegex(@"<[|｜]|[|｜]>|</?(s|bos|eos|think|tool_\w+|\w+_of_\w+)>|<</?SYS>>|\[/?(INST|SYSTEM_PROMPT|AVAILABLE_TOOLS|TOOL_\w+|gMASK)\]|\[\|\w+\|\]")]
    private static partial Regex UsualControlToken();
}
