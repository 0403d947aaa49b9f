using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Completions;

/// <summary><c>POST /v1/completions</c>.</summary>
internal static class CompletionEndpoints
{
    private const int DefaultMaxTokens = 16;   // OpenAI's
    private const int MaxPrompts = 64;
    private const int MaxBestOf = 20;   // OpenAI's
    private const int MostLogProbabilities = 5;

    public static void MapCompletions(this IEndpointRouteBuilder app) => app.MapPost("/v1/completions", CompleteAsync)
        .Describe<CompletionRequest, CompletionResponse>("OpenAI", "Continues a text, in one response or as server-sent events.");

    private static async Task CompleteAsync(HttpContext context, SettingsReader reader, Responder responder) =>
        await responder.AnswerAsync(context, await RequestBody.ReadAsync(context, body => Read(body, reader)), new TextFormat());

    private static AnswerRequest Read(in JsonFields body, SettingsReader reader)
    {
        var echo = body.Flag("echo");
        var settings = reader.Read(body, leastTokens: echo ? 0 : 1) with
        {
            Echo = echo,
            LogProbabilities = (int?)body.Integer("logprobs", 0, MostLogProbabilities),
            Form = new(ResponseFormat.Read(body)),
        };
        settings = settings with { Candidates = ReadBestOf(body, settings) };
        if (body.Text("suffix") is { Length: > 0 })
            throw ApiErrors.Unsupported("suffix", "Unsupported value: 'suffix' is not supported by this model.");
        return new("cmpl-", new AnswerInput.Text("prompt", TextInputs.Read(body, "prompt", MaxPrompts)), settings) { DefaultMaxTokens = DefaultMaxTokens };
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
