using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Serving;
using Mesh.Serving.Requests;
using Router.Api.Features.Labels;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;
using Router.Api.Workers;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/completion</c>, which goes on with a text, and <c>/infill</c>, which writes what is missing in one.</summary>
internal static class LlamaCompletions
{
    private const int MaxFiles = 256;

    /// <summary>What else <c>/infill</c> reads. The last four are hints of editors for when to stop and how to draw: they get an answer without them too.</summary>
    private static readonly string[] GapFields = ["input_prefix", "input_suffix", "input_extra", "samplers", "n_indent", "t_max_prompt_ms", "t_max_predict_ms"];

    public static Task CompleteAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner, TimeProvider time) =>
        RunAsync(context, reader, tokenizers, factory, runner, time, LlamaPrompts.Read, []);

    public static Task InfillAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner, TimeProvider time) =>
        RunAsync(context, reader, tokenizers, factory, runner, time, ReadGap, GapFields);

    private delegate IReadOnlyList<int[]> ReadPrompts(in JsonFields body, ModelTokenizer tokenizer);

    private static async Task RunAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, CompletionFactory factory, LabelledRunner runner, TimeProvider time,
        ReadPrompts read, string[] fields)
    {
        CompletionSettings settings;
        ModelTokenizer tokenizer;
        IReadOnlyList<int[]> prompts;
        var parts = new List<RequestPart>();
        bool listsProbabilities;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            settings = reader.Read(body, leastTokens: 0, fields) with { Grammar = ResponseFormat.Read(body), Events = false };
            listsProbabilities = settings.Probabilities is not null;
            settings = settings with
            {
                // Clients ask for none to have a prompt in the cache.
                MaxTokens = settings.MaxTokens is { } most ? Math.Max(most, 1) : null,
                // A stream names its tokens.
                Probabilities = settings.Probabilities ?? (settings.Stream || body.Flag("return_tokens") ? 0 : null),
            };
            tokenizer = tokenizers.For(settings.Only);
            prompts = read(body, tokenizer);
            if (fields.Length > 0)
                parts.AddRange(ReadFiles(body).Select(file => RequestPart.Of(PartSource.Outside, file.Text)));
        }
        var completion = await factory.CreateAsync(context, "cmpl-", settings, tokenizer, prompts, "prompt", int.MaxValue);
        parts.AddRange(prompts.Select(prompt => RequestPart.Of(PartSource.People, tokenizer.Decode(prompt))));
        await runner.RunAsync(context, completion, parts, new LlamaFormat([.. prompts.Select(prompt => tokenizer.DecodeWhole(prompt))], listsProbabilities, time));
    }

    private static IReadOnlyList<int[]> ReadGap(in JsonFields body, ModelTokenizer tokenizer)
    {
        var others = ReadFiles(body);
        var before = (body.Text("input_prefix") ?? throw ApiErrors.Missing("input_prefix")) + body.Text("prompt");
        return tokenizer.EncodeInfill(before, body.Text("input_suffix") ?? throw ApiErrors.Missing("input_suffix"), others) is { } prompt
            ? [prompt]
            : throw new ApiException(
                ErrorKind.NotSupported, "This model was not trained to write what is missing in a text. Take a code model.");
    }

    private static (string Name, string Text)[] ReadFiles(in JsonFields body) => body.Array("input_extra", MaxFiles)?.EnumerateArray().Select(ReadFile).ToArray() ?? [];

    private static (string Name, string Text) ReadFile(JsonElement element, int index)
    {
        var file = JsonFields.Of(element, $"input_extra[{index}]");
        return (file.Text("filename", 4096) ?? "tmp", file.RequiredText("text"));
    }
}
