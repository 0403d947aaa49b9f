using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Chat.Text;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Thoughts;

/// <summary>What a request hands to the model's chat template: whether and how much to think, and whatever else that template knows.</summary>
public static class TemplateVariables
{
    public const string Effort = "reasoning_effort";
    private const string Thinking = "enable_thinking", More = "chat_template_kwargs";
    private const int Most = 32, MaxName = 64, MaxText = 4096, MaxEffort = 32;
    private static readonly string[] Taken = ["messages", "tools", "bos_token", "eos_token", "add_generation_prompt"];

    /// <summary>How the names of switches begin. Under another name, 0 may be a number and "off" a mode.</summary>
    private static readonly string[] SwitchVerbs = ["enable_", "disable_", "preserve_", "clear_", "keep_", "drop_", "add_", "use_", "truncate_"];

    /// <summary>Of a chat request. A field of its own counts more than the same name in <c>chat_template_kwargs</c>.</summary>
    public static JsonObject Read(in JsonFields body)
    {
        var variables = new JsonObject();
        if (body.Object(More) is { } more)
            foreach (var name in more.PropertyNames(Most))
                if (ReadValue(more, name) is { } value)
                    variables[name] = value;
        if (ReadSwitch(body) is { } thinks)
            variables[Thinking] = thinks;
        else if (ReadLevel(body) is { } level)
            (variables[Thinking], variables[Effort]) = (true, level);
        if (ObjectIn(body, "reasoning") is { } reasoning)
            ReadEffort(variables, reasoning, "effort");
        ReadEffort(variables, body, Effort);
        // Most templates know no effort, but whether to think at all.
        if (variables[Effort]?.ToString() == "none")
            variables.TryAdd(Thinking, false);
        return variables;
    }

    public static JsonObject Think(bool enabled) => new() { [Thinking] = enabled };

    /// <summary>Whether they turn reasoning on in so many words, or name an effort.</summary>
    public static bool AsksToThink(JsonObject? variables) =>
        variables?[Thinking] is { } said ? said.GetValueKind() == JsonValueKind.True : variables?[Effort] is { } effort && effort.ToString() != "none";

    public static bool TurnsThinkingOff(JsonObject? variables) => variables?[Thinking]?.GetValueKind() == JsonValueKind.False;

    /// <summary>The same, with thinking on unless they say otherwise.</summary>
    public static JsonObject ThinkingByDefault(JsonObject? variables)
    {
        var all = variables?.DeepClone().AsObject() ?? [];
        all[Thinking] ??= true;
        return all;
    }

    /// <summary>The same, but without a thought.</summary>
    public static JsonObject WithoutThinking(JsonObject? variables)
    {
        var silent = variables?.DeepClone().AsObject() ?? [];
        silent[Thinking] = false;
        return silent;
    }

    /// <summary>Whether to think, as Qwen's, Ollama's, OpenRouter's and Anthropic's clients say it.</summary>
    private static bool? ReadSwitch(in JsonFields body) => Switches.Require(body, Thinking) ?? Switches.Read(body, "think")
        ?? (ObjectIn(body, "reasoning") is { } reasoning ? Switches.Read(reasoning, "enabled") : Switches.Read(body, "reasoning"))
        ?? (ObjectIn(body, "thinking")?.Text("type") is { } type ? type != "disabled" : Switches.Read(body, "thinking"));

    /// <summary>Ollama's <c>think</c> may name an effort.</summary>
    private static string? ReadLevel(in JsonFields body) => Switches.OneOf(body, "think", "low", "medium", "high");

    internal static JsonFields? ObjectIn(in JsonFields body, string name) =>
        body.Peek(name, out var value) && value.ValueKind == JsonValueKind.Object ? body.Object(name) : null;

    private static void ReadEffort(JsonObject variables, in JsonFields fields, string name)
    {
        if (fields.Text(name, MaxEffort) is { Length: > 0 } effort)
            variables[Effort] = effort;
    }

    private static bool IsSwitch(string name) =>
        name is "thinking" or "think" or "reasoning" || Array.Exists(SwitchVerbs, verb => name.StartsWith(verb, StringComparison.Ordinal));

    private static JsonNode? ReadValue(in JsonFields more, string name)
    {
        if (name.Length is 0 or > MaxName)
            throw ApiErrors.Invalid(More, $"Invalid '{More}': expected names of 1 to {MaxName} characters.");
        if (Taken.Contains(name))
            throw ApiErrors.Invalid(more.Path(name), $"Invalid '{more.Path(name)}': this variable is reserved for the conversation.");
        if (!more.TryGet(name, out var value))
            return null;
        // To a template, every text but the empty one is true, and 0 is not the same as false.
        if (IsSwitch(name) && Switches.Of(value) is { } isOn)
            return isOn;
        return value.ValueKind switch
        {
            JsonValueKind.String when bool.TryParse(more.Text(name, MaxText), out var word) => word,
            JsonValueKind.String => more.Text(name, MaxText),
            JsonValueKind.True or JsonValueKind.False => more.Flag(name),
            JsonValueKind.Number => JsonValue.Create(value.Clone()),
            _ => throw ApiErrors.WrongType(more.Path(name), "a string, a number or a boolean", JsonFields.Kind(value)),
        };
    }
}
