using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Completions;

/// <summary><c>POST /v1/completions</c>.</summary>
internal static class CompletionEndpoints
{
    private const int DefaultMaxTokens = 16;   // OpenAI's
    private const int MaxPrompts = 256;
    private const int MaxBestOf = 20;   // OpenAI's

    public static void MapCompletions(this IEndpointRouteBuilder app) => app.MapPost("/v1/completions", CompleteAsync)
        .Describe<CompletionRequest, CompletionResponse>("OpenAI", "Continues a text, in one response or as server-sent events.");

    private static async Task CompleteAsync(HttpContext context, SettingsReader reader, Responder responder)
    {
        var request = await IgnoredFields.ReadAsync(context, body => Read(body, reader));
        try
        {
            await responder.AnswerAsync(context, request, new TextFormat());
        }
        catch (ApiException lacks) when (lacks.Kind == ErrorKind.NotSupported && request.Input is AnswerInput.Infill)
        {
            // OpenAI's clients would ask again after llama-server's 501.
            throw ApiErrors.Unsupported("suffix", $"Unsupported value: 'suffix'. {lacks.Message}");
        }
    }

    public static AnswerRequest Read(in JsonFields body, SettingsReader reader)
    {
        var echo = body.Flag("echo");
        var settings = reader.Read(body, leastTokens: echo ? 0 : 1) with
        {
            Echo = echo,
            LogProbabilities = SettingsReader.ReadLogProbabilities(body),
            Form = AnswerForm.Of(ResponseFormat.Read(body)),
        };
        settings = settings with { Candidates = ReadBestOf(body, settings) };
        return SettingsReader.WithTruncation(body, new("cmpl-", ReadInput(body, echo), settings) { DefaultMaxTokens = DefaultMaxTokens });
    }

    /// <summary>With a <c>suffix</c>, the model writes what is missing between the prompt and it.</summary>
    private static AnswerInput ReadInput(in JsonFields body, bool echo)
    {
        var prompts = TextInputs.Read(body, "prompt", MaxPrompts, readsMarkup: true);
        if (body.Text("suffix") is not { Length: > 0 } suffix)
            return new AnswerInput.Text("prompt", prompts);
        return prompts is [{ Parts: [({ } before, _)] }] && !echo
            ? new AnswerInput.Infill("prompt", "", suffix, []) { Prompt = before }
            : throw ApiErrors.Unsupported("suffix", "Unsupported value: 'suffix' needs one 'prompt' that is a string, and cannot be combined with 'echo'.");
    }

    private static int ReadBestOf(in JsonFields body, CompletionSettings settings)
    {
        var best = (int)(body.Integer("best_of", 1, MaxBestOf) ?? settings.Choices);
        if (best < settings.Choices)
            throw ApiErrors.Invalid("best_of", $"Invalid 'best_of': it must be 'n' ({settings.Choices}) or more.", "integer_below_min_value");
        return best > settings.Choices && settings.Stream
            ? throw ApiErrors.Invalid("best_of", "Invalid 'best_of': a value above 'n' cannot be streamed. Remove 'stream', or set 'best_of' equal to 'n'.")
            : best;
    }
}
