using Mesh.Accounts.Users;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Sampling;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Mesh.Templates;
using Microsoft.Extensions.Options;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>What llama-server says of itself and its model: <c>/props</c>, <c>/slots</c> and <c>/apply-template</c>.</summary>
internal static class LlamaProps
{
    /// <param name="model">An expert; the mixture without one.</param>
    public static async Task GetAsync(HttpContext context, ModelDirectory models, IOptions<RouterOptions> limits, string? model = null)
    {
        var name = string.IsNullOrEmpty(model) ? ModelDirectory.Mixture : model;
        ModelAccess.Of(context)?.Check(name);
        using var lease = await models.LeaseAsync(name, new(ModelUse.Inspect, Waits: false), context.RequestAborted);
        var (tokenizer, sees) = (lease.Tokenizer, models.Describe(models.Find(name)).Sees);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("default_generation_settings"u8);
            json.WriteStartObject("params"u8);
            SamplingJson.Write(json, SamplingDefaults.Apply(new() { Unset = SamplingFields.All, MinP = (float)limits.Value.MinP }, lease));
            json.WriteEndObject();
            json.WriteNumber("n_ctx"u8, ContextWindow.Of(lease.Cards));
            json.WriteEndObject();
            json.WriteNumber("total_slots"u8, lease.Pool.Queue.Limits.MaxConcurrent);
            json.WriteString("model_alias"u8, name);
            json.WriteStartObject("modalities"u8);
            json.WriteBoolean("vision"u8, sees);
            json.WriteBoolean("audio"u8, false);
            json.WriteEndObject();
            json.WriteString("media_marker"u8, "<__media__>"u8);
            json.WriteString("chat_template"u8, tokenizer?.ChatTemplate ?? "");
            json.WriteString("bos_token"u8, TextOf(tokenizer, tokenizer?.Begin));
            json.WriteString("eos_token"u8, TextOf(tokenizer, tokenizer?.End));
            json.WriteEndObject();
        });
    }

    /// <summary>A slot is a place for an answer in the model's pool.</summary>
    public static Task ListSlotsAsync(HttpContext context, ModelDirectory models, string? model = null)
    {
        var name = string.IsNullOrEmpty(model) ? ModelDirectory.Mixture : model;
        return WriteSlotsAsync(context, models, models.Describe(ModelAccess.Of(context)?.Check(name) ?? models.Find(name)));
    }

    private static Task WriteSlotsAsync(HttpContext context, ModelDirectory models, ServedModel model) => context.SendJsonAsync(json =>
    {
        var queue = models.PoolOf(model).Queue;
        var (length, running) = (model.ContextLength ?? 0, queue.Running);
        json.WriteStartArray();
        for (var slot = 0; slot < queue.Limits.MaxConcurrent; slot++)
        {
            json.WriteStartObject();
            json.WriteNumber(Names.Id, slot);
            json.WriteNumber("n_ctx"u8, length);
            json.WriteBoolean("is_processing"u8, slot < running);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    });

    /// <summary>The text that a model reads for a conversation.</summary>
    public static async Task ApplyTemplateAsync(HttpContext context, SettingsReader reader, ModelDirectory models)
    {
        IReadOnlyList<(string Text, bool)> prompt;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = IgnoredFields.Watch(document);
            var turns = await CountedTurns.ExpandAsync(context, body, ChatMessages.Read(body));
            var images = turns.SelectMany(turn => turn.Images).ToList();
            using var model = await models.LeaseAsync(reader.ReadModel(body), new(ModelUse.Inspect) { HasImages = images.Count > 0 }, context.RequestAborted);
            var tokenizer = model.RequireTokenizer();
            ImageRefusal.Check(images, model);
            if (model.Sees)
                turns = [.. turns.Select(turn => turn.WithMarkers(_ => LlamaPrompts.MediaMarker))];
            prompt = ChatPrompt.Write(tokenizer, TagDefaults.Turns(turns, model), ChatMessages.ReadEnd(body, turns),
                ThinkingDefaults.Apply(new(Template: TemplateVariables.Read(body)), model).Template, ToolSet.Read(body));
            IgnoredFields.Warn(context, body);
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString("prompt"u8, string.Concat(prompt.Select(piece => piece.Text)));
            json.WriteEndObject();
        });
    }

    private static string TextOf(ITokenizer? tokenizer, int? token) => token is >= 0 and var id ? tokenizer!.DecodeWhole([id]) : "";
}
