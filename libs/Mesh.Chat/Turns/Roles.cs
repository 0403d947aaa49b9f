using Mesh.Contracts.Requests;

namespace Mesh.Chat.Turns;

/// <summary>The role of a message. Ollama and llama-server take any word for it, and chat templates know four.</summary>
public static class Roles
{
    public const string System = "system", User = "user", Assistant = "assistant", Tool = "tool";

    /// <summary>The message is the reasoning of the assistant's next one.</summary>
    public const string Thinking = "thinking";

    private const int MaxLength = 256;

    /// <summary>One of the constants. Null for a role that means none of them.</summary>
    public static string? Of(in JsonFields message) => message.Text("role", MaxLength)?.ToLowerInvariant() switch
    {
        System or "developer" => System,
        User or "human" or "" or null => User,
        Assistant or "model" or "ai" or "bot" => Assistant,
        Tool or "function" or "ipython" => Tool,
        Thinking or "reasoning" => Thinking,
        _ => null,
    };

    /// <summary>As <see cref="Of"/>, in an API that has other forms for reasoning and for the results of tools.</summary>
    /// <exception cref="ApiException">Invalid: it is the role of one of those.</exception>
    public static string? OfSpeaker(in JsonFields message) => Of(message) is not (Tool or Thinking) and var role ? role : throw ApiErrors.Invalid(message.Path("role"),
        $"Invalid value for '{message.Path("role")}'. In this API, reasoning and the results of tools have types of their own, and no role.");

    /// <summary>The model reads a message of an unknown role as the user's, behind the name of that role.</summary>
    public static TurnContent Introduced(in JsonFields message, TurnContent content) => content.Behind($"{message.Text("role")}: ");
}
