using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <param name="IsRouted">The server is a router, which starts a process for each model.</param>
/// <param name="Props">Undefined for a router's model that has not run yet.</param>
internal sealed record LlamaModel(ServerModel Listed, bool IsRouted, JsonElement Props) : KnownModel(Listed)
{
    private static readonly string[] ReasoningMarks = ["<think>", "enable_thinking", "reasoning_effort", "reasoning_content", "[THINK]"];

    public LlamaModel With(JsonElement props) => !props.Exists() ? this : this with
    {
        Props = props,
        Listed = Listed with
        {
            ContextLength = props.At("default_generation_settings").At("n_ctx").Int(),
            Slots = props.At("total_slots").Int(),
            Sees = props.At("modalities").At("vision").Flag(),
            CallsTools = props.At("chat_template_caps").At("supports_tools").Flag() ?? true,
            Reasons = ReasoningMarks.Any(props.At("chat_template").Text().Contains),
        },
    };
}

/// <summary>Lists the models of llama-server without loading or waking one.</summary>
internal sealed class LlamaModels(ServerHttp http)
{
    private const string FallbackTemplateStart = "{%- for message in messages -%}\n  {{- '<|im_start|>'";
    private volatile Dictionary<string, LlamaModel> _last = [];
    private volatile Tuple<string, bool>? _embeds;

    public static string PropsPath(string model) => $"props?model={Uri.EscapeDataString(model)}";

    /// <param name="read">Reads what all servers tell about a model.</param>
    public async Task<IReadOnlyList<KnownModel>> ListAsync(Func<JsonElement, ServerModel> read, CancellationToken cancellationToken)
    {
        // Unlike the list, this needs the key.
        var props = await http.GetAsync("props", cancellationToken);
        var models = new Dictionary<string, LlamaModel>();
        foreach (var entry in (await http.GetAsync("v1/models", cancellationToken)).At("data").Models())
        {
            var (meta, status) = (entry.At("meta"), entry.At("status"));
            var model = read(entry) with { ContextLength = 0, Parameters = meta.At("n_params").Long(), Bytes = meta.At("size").Long(), Quantization = meta.At("ftype").Text() };
            if (!status.Exists())
            {
                model = model with { IsLoaded = props.At("is_sleeping").Flag() != true, EmbeddingsOnly = await OnlyEmbedsAsync(props, cancellationToken) };
                models[model.Name] = new LlamaModel(model, false, default).With(props);
            }
            else if (status.At("value").Text() is not ("downloading" or "incomplete"))
                models[model.Name] = await RoutedAsync(model, status, cancellationToken);
        }
        _last = models;
        return [.. models.Values];
    }

    private async Task<LlamaModel> RoutedAsync(ServerModel model, JsonElement status, CancellationToken cancellationToken)
    {
        var embeds = status.At("args").Items().Any(argument => argument.Text() is "--embedding" or "--embeddings" or "--rerank" or "--reranking");
        model = model with { IsLoaded = status.At("value").Text() == "loaded", EmbeddingsOnly = embeds };
        var last = _last.GetValueOrDefault(model.Name);
        var props = last?.Props ?? default;
        if (model.IsLoaded && !(last is { Listed.IsLoaded: true } && props.Exists())
            && await http.AskAsync($"{PropsPath(model.Name)}&autoload=false", null, cancellationToken) is { Status: 200 } reply)
            props = reply.Body;
        return new LlamaModel(model, true, default).With(props);
    }

    /// <summary>It does not tell. So this is a model without a template of its own, on a server that has embeddings turned on.</summary>
    private async Task<bool> OnlyEmbedsAsync(JsonElement props, CancellationToken cancellationToken)
    {
        var path = props.At("model_path").Text();
        if (_embeds is { } known && known.Item1 == path)
            return known.Item2;
        var template = props.At("chat_template").Text();
        if (props.At("is_sleeping").Flag() == true || (template.Length > 0 && !template.StartsWith(FallbackTemplateStart, StringComparison.Ordinal)))
            return false;
        // Without an input nothing is computed. The status is 501 if embeddings are off.
        return (_embeds = new(path, (await http.AskAsync("v1/embeddings", [], cancellationToken)).Status == 400)).Item2;
    }
}
