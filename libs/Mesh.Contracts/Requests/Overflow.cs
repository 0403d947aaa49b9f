using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Requests;

/// <summary>A prompt that does not fit the context. Agents shorten their conversation only when they read their own API's words for that.</summary>
public sealed record Overflow(int Tokens, int Limit, ContextLimit Cause)
{
    /// <param name="parameter">The field that holds the prompt.</param>
    public string ForOpenAI(string parameter) => $"This model's maximum context length is {Limit} tokens. " + parameter switch
    {
        "messages" => $"However, your messages resulted in {Tokens} tokens. Please reduce the length of the messages.",
        "input" => $"Your input exceeds the context window of this model: it has {Tokens} tokens. Please reduce its length.",
        _ => $"However, your prompt has {Tokens} tokens. Please reduce its length.",
    } + Advice(" ");

    public string ForAnthropic() => $"prompt is too long: {Tokens} tokens > {Limit} maximum{Advice(". ")}";

    public string ForLlamaServer() => $"request ({Tokens} tokens) exceeds the available context size ({Limit} tokens){Advice(". ")}";

    private string Advice(string separator) => Cause switch
    {
        ContextLimit.Setting or ContextLimit.Default => $"{separator}The model can read more: raise Mesh__Inference__MaxContext.",
        ContextLimit.Entry => $"{separator}The model can read more: raise the expert's contextLength.",
        ContextLimit.Memory => $"{separator}Memory limits the context, not the model. Raise Mesh__Worker__MemoryBudget, "
            + "or use a smaller cache with Mesh__Inference__CacheType=q8_0.",
        ContextLimit.Protocol => $"{separator}That is the largest context window that the mesh supports, regardless of the model.",
        _ => "",
    };
}
