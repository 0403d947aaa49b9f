using System.Collections.Immutable;
using System.Security.Cryptography;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Servers;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Answers;

/// <summary>What an accepted request, or one part of it, asks of its model. A plan never changes: all that does is in its <see cref="AnswerRun"/>.</summary>
public sealed class AnswerPlan
{
    private const int IdLength = 29;

    /// <summary>The question of a prompt that is no conversation is its end, up to this length.</summary>
    private const int MaxQuestionTokens = 1024, MaxQuestionCharacters = 4096;

    /// <param name="id">Null makes a new id.</param>
    internal AnswerPlan(AnswerRequest request, ModelLease model, IReadOnlyList<int[]> prompts, int maxTokens, string? id = null, PromptLoss loss = default)
    {
        (Request, Prompts, MaxTokens, Loss) = (request, [.. prompts.Select(tokens => tokens.ToImmutableArray())], maxTokens, loss);
        var (chat, form, tokenizer) = (request.Input as AnswerInput.Chat, request.Settings.Form, model.RequireTokenizer());
        var thinks = chat is not null && form.MayThink(tokenizer, chat.End) && !TemplateVariables.TurnsThinkingOff(form.Template);
        var sampling = SamplingDefaults.Apply(request.Settings.Sampling, model, chat is not null, thinks, form.Tools is not null);
        Settings = request.Settings with { Sampling = sampling };
        Id = id ?? NewId(request);
        if (request.Begun?.Origin is { } origin)
        {
            var own = Settings.Sampling;
            (Id, MaxTokens) = (origin.Id, origin.MaxTokens);
            Settings = Settings with { Sampling = origin.Sampling with { LogitBias = own.LogitBias, TextBias = own.TextBias, Dry = own.Dry } };
        }
        if (prompts is not [var prompt])
            return;
        var asked = request.Added?.OriginalTokens?.ToArray() ?? prompt;
        Question = chat?.Turns.LastOrDefault(turn => turn.Role == "user")?.Words ?? tokenizer.Decode(asked.AsSpan(Math.Max(0, asked.Length - MaxQuestionTokens)));
        Reasoning = chat is null ? null : ChatPrompt.ThoughtsBehind(prompt, tokenizer, Settings.Form, chat.End);
    }

    /// <summary>The plan for a model on other servers.</summary>
    internal AnswerPlan(AnswerRequest request, IReadOnlyList<ServerRequest> forServers, int maxTokens, string? id)
    {
        (Request, Settings, ForServers, MaxTokens, Id) = (request, request.Settings, forServers, maxTokens, id ?? NewId(request));
        Prompts = [.. forServers.Select(_ => ImmutableArray<int>.Empty)];
        if (forServers is [var only])
            Question = only.Prompt?[Math.Max(0, only.Prompt.Length - MaxQuestionCharacters)..]
                ?? ((AnswerInput.Chat)request.Input).Turns.LastOrDefault(turn => turn.Role == "user")?.Words;
    }

    /// <summary>The plan of a consensus, with the prompt of one member.</summary>
    internal AnswerPlan(AnswerRequest request, AnswerPlan member) => (Request, Settings, Id, Prompts, ForServers, Question, MaxTokens, Loss) =
        (request, request.Settings, member.Id, member.Prompts, member.ForServers, member.Question, member.MaxTokens, member.Loss);

    /// <summary>One for each prompt if the model is on other servers; otherwise null.</summary>
    public IReadOnlyList<ServerRequest>? ForServers { get; }

    /// <summary>The answer's id. All parts of an answer share it.</summary>
    public string Id { get; }

    public AnswerRequest Request { get; }

    /// <summary>The request's settings, with the <see cref="SamplingDefaults"/> of its model.</summary>
    public CompletionSettings Settings { get; }

    /// <summary>They are empty only for other servers. Each has <see cref="CompletionSettings.Candidates"/> choices, in order.</summary>
    public ImmutableArray<ImmutableArray<int>> Prompts { get; }

    /// <summary>What <see cref="Prompts"/> leave out.</summary>
    public PromptLoss Loss { get; }

    /// <summary>The last thing that the user said, or the end of a text; null where there are several prompts.</summary>
    public string? Question { get; }

    /// <summary>How reasoning is told from the text; null where none can come.</summary>
    public ThoughtStart? Reasoning { get; }

    /// <summary>The token limit of one choice.</summary>
    public int MaxTokens { get; }

    /// <summary>Whether a text has the form of an answer's id.</summary>
    public static bool IsId(string text) => text.Length > IdLength && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    private static string NewId(AnswerRequest request) => request.Id
        ?? request.IdPrefix + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", IdLength);
}
