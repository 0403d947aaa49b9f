using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Queueing;
using Microsoft.Extensions.Options;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>What llama-server says of itself and its model: <c>/props</c>, <c>/slots</c> and <c>/apply-template</c>.</summary>
internal static class LlamaProps
{
    /// <param name="model">An expert; the mixture without one.</param>
    public static Task GetAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, IExpertPool pool, IOptions<RouterOptions> limits, string? model = null)
    {
        var name = string.IsNullOrEmpty(model) ? SettingsReader.MixtureName : model;
        var only = reader.Resolve(name);
        var tokenizer = tokenizers.For(only);
        return context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteStartObject("default_generation_settings"u8);
            json.WriteStartObject("params"u8);
            SamplingJson.Write(json, new() { Temperature = 1, MinP = (float)limits.Value.MinP });
            json.WriteEndObject();
            json.WriteNumber("n_ctx"u8, ContextLength(pool, only));
            json.WriteEndObject();
            json.WriteNumber("total_slots"u8, limits.Value.MaxConcurrent);
            json.WriteString("model_alias"u8, name);
            json.WriteStartObject("modalities"u8);
            json.WriteBoolean("vision"u8, false);
            json.WriteBoolean("audio"u8, false);
            json.WriteEndObject();
            json.WriteString("chat_template"u8, tokenizer.ChatTemplate);
            json.WriteString("bos_token"u8, TextOf(tokenizer, tokenizer.Begin));
            json.WriteString("eos_token"u8, TextOf(tokenizer, tokenizer.End));
            json.WriteEndObject();
        });
    }

    /// <summary>A slot is a place for an answer.</summary>
    public static Task ListSlotsAsync(HttpContext context, GenerationQueue queue, IExpertPool pool, IOptions<RouterOptions> limits) => context.SendJsonAsync(json =>
    {
        var (length, running) = (ContextLength(pool, null), queue.Running);
        json.WriteStartArray();
        for (var slot = 0; slot < limits.Value.MaxConcurrent; slot++)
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
    public static async Task ApplyTemplateAsync(HttpContext context, SettingsReader reader, TokenizerSource tokenizers)
    {
        IReadOnlyList<(string Text, bool)> prompt;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            var tokenizer = tokenizers.For(reader.Resolve(SettingsReader.ReadModel(body)));
            var turns = ChatMessages.Read(body);
            prompt = ChatPrompt.Write(tokenizer, turns, ChatMessages.ReadEnd(body, turns), TemplateVariables.Read(body), ToolSet.Read(body));
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString("prompt"u8, string.Concat(prompt.Select(piece => piece.Text)));
            json.WriteEndObject();
        });
    }

    private static int ContextLength(IExpertPool pool, ExpertId? only) =>
        pool.Peers.Where(peer => only is { } id ? peer.Id == id : peer.Writes).Select(peer => peer.Card.ContextLength).DefaultIfEmpty().Min();

    private static string TextOf(ModelTokenizer tokenizer, int token) => token >= 0 ? tokenizer.DecodeWhole([token]) : "";
}
