using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Chat;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Router.Api.Protocols.Ollama;

/// <summary>Reads the fields that several of Ollama's requests have.</summary>
internal static class OllamaFields
{
    private const int MaxName = 256, MaxTopLogProbabilities = 20;

    /// <summary><c>model</c>, or <c>name</c> as it was called earlier.</summary>
    public static string ReadName(in JsonFields body) =>
        (body with { IgnoresCase = true }) is var fields && fields.Text(fields.HasSome("model") ? "model" : "name", MaxName) is { Length: > 0 } name
            ? name
            : throw ApiErrors.Invalid("model", "model is required", "missing_required_parameter");

    /// <returns>The name as it was sent, which answers repeat, and what it means.</returns>
    public static (string Name, ModelTarget Model) ReadModel(in JsonFields body, ModelDirectory models)
    {
        var name = ReadName(body);
        try
        {
            return (name, models.Find(name));
        }
        catch (ApiException unknown) when (unknown.Kind == ErrorKind.NotFound)
        {
            throw OllamaErrors.NotFound(name);
        }
    }

    public static TimeSpan? ReadKeepAlive(in JsonFields body) => !body.TryGet("keep_alive", out var value) ? null
        : KeepAliveTime.Read(value) ?? throw ApiErrors.Invalid("keep_alive", $"Invalid 'keep_alive': it must be {KeepAliveTime.Rule}.");

    /// <summary>Null for free text. As in Ollama, a keyword that cannot be enforced is left out.</summary>
    public static OutputFormat? ReadFormat(in JsonFields body) => !body.HasSome("format") || !body.TryGet("format", out var format) ? null : format.ValueKind switch
    {
        JsonValueKind.String when format.ValueEquals("json") => OutputFormat.AnyObject,
        JsonValueKind.Object => OutputFormat.OfSchema(format, "format", isLoose: true),
        _ => throw ApiErrors.Invalid("format", "Invalid 'format': expected \"json\" or a JSON schema."),
    };

    /// <returns>Whether reasoning is asked for, and the variables that tell the chat template.</returns>
    public static (bool IsAsked, JsonObject? Variables) ReadThink(in JsonFields body)
    {
        if (!body.HasSome("think") || !body.TryGet("think", out var think))
            return (false, null);
        if ((think.ValueKind == JsonValueKind.String ? Switches.Of(think) : Switches.Require(body, "think")) is { } isOn)
            return (isOn, TemplateVariables.Think(isOn));
        var level = body.Name("think", "low", "medium", "high", "max");
        var variables = TemplateVariables.Think(true);
        variables["reasoning_effort"] = level == "max" ? "high" : level;
        return (true, variables);
    }

    /// <summary>How many alternatives to list with each token; null lists no log-probabilities.</summary>
    public static int? ReadLogProbabilities(in JsonFields body) =>
        (int)(body.Integer("top_logprobs", 0, MaxTopLogProbabilities) ?? 0) is var top && body.Flag("logprobs") ? top : null;
}
