using System.Text;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Steps;
using Mesh.Pools.Servers;
using Mesh.Templates;

namespace Mesh.Serving.Requests;

/// <summary>Turns a request into what another server is asked. It refuses what no server can do; each server's client refuses the rest.</summary>
internal static class ServerRequests
{
    private const int CharactersPerToken = 4, TokensPerImage = 500, TokensPerMessage = 5;

    /// <returns>One for each prompt, still without its model, its limit and its stop strings.</returns>
    /// <exception cref="ApiException">Invalid: no server can obey it.</exception>
    public static IReadOnlyList<ServerRequest> Of(AnswerRequest request)
    {
        var (settings, form) = (request.Settings, request.Settings.Form);
        if (UnsupportedField(request) is { } field)
            throw ApiErrors.Unsupported(field, $"Unsupported parameter: '{field}' cannot be used in this way with a model that runs on another server.");
        var common = new ServerRequest("", 1)
        {
            Options = ServerOptions.Of(settings),
            Tools = [.. (form.ForbidsCalls ? null : form.Tools)?.Tools.Select(tool => tool.Definition) ?? []],
            MustCall = form.Tools is { IsForced: true },
            CallsOnce = form.Tools is { Parallel: false } or { Mode: ToolMode.Named },
            Schema = form.Format?.Schema,
            IsSchemaLoose = form.Format is { IsLoose: true },
            Grammar = form.Format?.Gbnf,
            Variables = form.Template ?? [],
            ReasoningBudget = form.ThoughtBudget,
            LogProbabilities = settings.ListsUnasked ? null : settings.LogProbabilities,
            Prediction = settings.Prediction?.Text,
            KeepAlive = settings.KeepAlive,
            Caching = request.IsPrivate && settings.Caching == PromptCaching.Saved ? PromptCaching.InMemory : settings.Caching,
            CacheSalt = request.SaltedOwner is not 0 and var owner ? $"{owner:x14}" : null,
        };
        var images = new ImageMarkers();
        return request.Input switch
        {
            AnswerInput.Chat chat => [common with
            {
                Messages = MessagesOf(request.Images.Count > 0 ? chat.Turns.Select(images.Mark) : chat.Turns, images),
                Continues = chat.End == ChatEnd.Open,
                Truncates = chat.Truncates,
            }],
            AnswerInput.Infill gap => [common with { Prompt = gap.Before + gap.Prompt, Suffix = gap.Behind }],
            var texts => [.. ((AnswerInput.Text)texts).Texts.Select(text => common with
            {
                Prompt = text.ToText() is { Length: > 0 } prompt ? prompt : throw ApiErrors.Invalid(texts.Field, $"Invalid '{texts.Field}': it has no tokens.", "empty_prompt"),
            })],
        };
    }

    /// <summary>The request that goes on after <paramref name="text"/>, which another server has written.</summary>
    /// <returns>Null: it cannot go on, since a grammar or a forced call would begin again.</returns>
    public static ServerRequest? After(ServerRequest request, string text) => request switch
    {
        { Schema: not null } or { Grammar: not null } or { MustCall: true } => null,
        { Prompt: { } prompt } => request with { Prompt = prompt + text },
        { Continues: true, Messages: [.., var last] } =>
            request with { Messages = [.. request.Messages.SkipLast(1), last with { Texts = [.. last.Texts.SkipLast(1), last.Texts[^1] + text] }] },
        _ => request with { Messages = [.. request.Messages, new("assistant", [text])], Continues = true },
    };

    /// <summary>By these, a user's later turn finds the server that has the earlier ones.</summary>
    public static List<PromptPrefix> PrefixesOf(ServerRequest request)
    {
        var prefixes = new List<PromptPrefix>();
        var prefix = new PromptPrefix(HashCode.Combine(request.CacheSalt), request.Tools.Sum(tool => tool.Length) / CharactersPerToken);
        foreach (var message in request.Prompt is { } prompt ? [new("user", [prompt])] : request.Messages)
            prefixes.Add(prefix = new(
                message.Texts.Concat(message.Calls.Select(call => call.Arguments)).Concat(message.Images.Select(file => $"{file.Length}"))
                    .Aggregate(prefix.Hash, HashCode.Combine),
                prefix.Tokens + 1 + message.Texts.Sum(text => text.Length) / CharactersPerToken + message.Images.Count * TokensPerImage));
        return prefixes;
    }

    /// <param name="images">Has marked the turns, if the model sees.</param>
    public static ServerMessage[] MessagesOf(IEnumerable<ChatTurn> turns, ImageMarkers images) => [..
        from turn in turns
        let parts = images.Split(turn.Content).ToList()
        select new ServerMessage(turn.Role, [.. parts.Select(part => part.Text)])
        {
            Images = [.. parts.Skip(1).Select(part => part.Image!.Converted)],
            Reasoning = turn.Thoughts,
            Calls = [.. turn.Calls.Select(call => new ServerCall(call.Id, call.Name, EarlierCall.AsObject(call.Arguments)))],
            CallId = turn.CallId,
        }];

    /// <summary>A guess at its tokens. A text has at most four times as many.</summary>
    public static int Estimate(string? text) => Encoding.UTF8.GetByteCount(text ?? "") / CharactersPerToken;

    /// <inheritdoc cref="Estimate(string)"/>
    public static int Estimate(ChatTurn turn) => TokensPerMessage + Estimate(turn.Content) + Estimate(turn.Thoughts)
        + turn.Calls.Sum(call => TokensPerMessage + Estimate(call.Name) + Estimate(call.Arguments))
        + turn.Images.Count(image => !image.Converted.IsEmpty) * TokensPerImage;

    private static string? UnsupportedField(AnswerRequest request) => request switch
    {
        { Input: AnswerInput.Chat { End: ChatEnd.Closed } } => "add_generation_prompt",
        { Input: AnswerInput.Chat { Before.Parts.Count: > 0 } } => "context",
        { Input: AnswerInput.Infill { Files.Count: > 0 } } => "input_extra",
        { Input: AnswerInput.Text, Images.Count: > 0 } => "images",
        { Settings.Form: { Grammar: not null, Format: null } } => "response_format",
        { Settings: { Echo: true, LogProbabilities: not null } } => "echo",
        { Settings: { Probabilities: 0, ListsUnasked: false } } => "return_tokens",
        { Settings: var settings } when settings.Candidates > settings.Choices => "best_of",
        { Settings.Ensemble: { } own } when own.Over(new()).Deterministic => "mesh.deterministic",
        _ => null,
    };
}
