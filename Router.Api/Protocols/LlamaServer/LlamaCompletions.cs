using System.Text.Json;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/completion</c>, which goes on with a text, and <c>/infill</c>, which writes what is missing in one.</summary>
internal static class LlamaCompletions
{
    private const int MaxFiles = 256;

    /// <summary>What else <c>/infill</c> reads. Editors list a sampler that is not done here, and get an answer without it.</summary>
    private static readonly string[] GapFields = ["input_prefix", "input_suffix", "input_extra", "samplers"];

    public static Task CompleteAsync(HttpContext context, SettingsReader reader, Responder responder, TimeProvider time) =>
        AnswerAsync(context, reader, responder, time, isGap: false);

    public static Task InfillAsync(HttpContext context, SettingsReader reader, Responder responder, TimeProvider time) =>
        AnswerAsync(context, reader, responder, time, isGap: true);

    private static async Task AnswerAsync(HttpContext context, SettingsReader reader, Responder responder, TimeProvider time, bool isGap)
    {
        var (request, fields) = await IgnoredFields.ReadAsync(context, body => (Read(body, reader, isGap), ResponseFields.Read(body)));
        await responder.AnswerAsync(context, request, new LlamaFormat(request.Settings.Probabilities > 0, fields, time));
    }

    private static AnswerRequest Read(in JsonFields body, SettingsReader reader, bool isGap)
    {
        var settings = reader.Read(body, leastTokens: 1, isGap ? GapFields : []);
        settings = settings with
        {
            Form = AnswerForm.Of(ResponseFormat.Read(body)),
            Events = false,
            NamesStop = true,
            ListsUnasked = settings.Probabilities is null && SettingsReader.ReadLogProbabilities(body) is not > 0 && !body.Flag("return_tokens"),
            // A stream names its tokens.
            Probabilities = settings.Probabilities ?? (SettingsReader.ReadLogProbabilities(body) is > 0 and var listed ? listed
                : settings.Stream || body.Flag("return_tokens") ? 0 : null),
        };
        if (!isGap)
            return SettingsReader.WithTruncation(body, new("cmpl-", new AnswerInput.Text("prompt", LlamaPrompts.Read(body)), settings));
        var files = ReadFiles(body);
        var gap = new AnswerInput.Infill("prompt", body.RequiredText("input_prefix"), body.RequiredText("input_suffix"), files)
        {
            Prompt = body.Text("prompt") ?? "",
        };
        return new("cmpl-", gap, settings) { Parts = [.. files.Select(file => RequestPart.Of(PartSource.Outside, file.Text))] };
    }

    private static (string Name, string Text)[] ReadFiles(in JsonFields body) => body.Array("input_extra", MaxFiles)?.EnumerateArray().Select(ReadFile).ToArray() ?? [];

    private static (string Name, string Text) ReadFile(JsonElement element, int index)
    {
        var file = JsonFields.Of(element, $"input_extra[{index}]");
        return (file.Text("filename", 4096) ?? "tmp", file.RequiredText("text"));
    }
}
