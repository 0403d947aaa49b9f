using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Servers;

/// <summary>One answer that a server is asked for. A server obeys all of it, or refuses. Joined machines get it as JSON.</summary>
/// <param name="Model">A <see cref="ServerModel.Name"/>.</param>
/// <param name="MaxTokens">1 or more. It may exceed the room in the context. Null: no limit, so a server may apply its own.</param>
public sealed record ServerRequest(string Model, int? MaxTokens)
{
    /// <summary>The router's setting <c>MaxTokens</c>. It ends an answer that has no limit.</summary>
    public int Ceiling { get; init; } = 131_072;

    /// <summary>The most tokens that are read, and the number for a server that needs one.</summary>
    [JsonIgnore]
    public int TokenBound => MaxTokens ?? Ceiling;

    /// <summary>Empty if there is a <see cref="Prompt"/>.</summary>
    public IReadOnlyList<ServerMessage> Messages { get; init; } = [];

    /// <summary>The last message is the assistant's, and the answer goes on from its last character without repeating it.</summary>
    public bool Continues { get; init; }

    /// <summary>The client accepts a shortened conversation. The router shortens it, so this only admits a server that cannot refuse a long one.</summary>
    public bool Truncates { get; init; }

    /// <summary>A text to continue, without a chat template.</summary>
    public string? Prompt { get; init; }

    /// <summary>The text after the gap that follows <see cref="Prompt"/>, for fill-in-the-middle.</summary>
    public string? Suffix { get; init; }

    /// <summary>Only the options that the client gave, under the names of llama-server, or else of vLLM or Ollama.</summary>
    public JsonObject Options { get; init; } = [];

    public IReadOnlyList<string> Stops { get; init; } = [];

    /// <summary>The caller may stop reading at a stop string of its own. So the server should tell the prompt's size early, if it can.</summary>
    public bool WantsEarlyUsage { get; init; }

    /// <summary>Each is JSON in the form of OpenAI's chat API.</summary>
    public IReadOnlyList<string> Tools { get; init; } = [];

    /// <summary>The answer must be calls. A function that the client named is the only one in <see cref="Tools"/>.</summary>
    public bool MustCall { get; init; }

    /// <summary>The answer has at most one call.</summary>
    public bool CallsOnce { get; init; }

    /// <summary>A JSON schema that the text must match.</summary>
    public string? Schema { get; init; }

    /// <summary>Keywords of the schema that the server does not enforce are no reason to refuse.</summary>
    public bool IsSchemaLoose { get; init; }

    /// <summary>A GBNF grammar that the text must match.</summary>
    public string? Grammar { get; init; }

    /// <summary>For the chat template: <c>enable_thinking</c>, <c>reasoning_effort</c>, and the rest of <c>chat_template_kwargs</c>.</summary>
    public JsonObject Variables { get; init; } = [];

    /// <summary>The limit for reasoning, in tokens.</summary>
    public int? ReasoningBudget { get; init; }

    /// <summary>How many alternatives to list with each token's log-probability; null lists no log-probabilities.</summary>
    public int? LogProbabilities { get; init; }

    /// <summary>How long the model stays loaded; negative: for ever. It is a hint, since it does not change the answer.</summary>
    public TimeSpan? KeepAlive { get; init; }

    /// <summary>What the answer will probably repeat. Only another mesh gets this hint: OpenAI would charge for it, or refuse it beside other fields.</summary>
    public string? Prediction { get; init; }

    /// <summary>A hint for llama-server and other meshes.</summary>
    public PromptCaching Caching { get; init; }

    /// <summary>Differs for each user. A server that cannot keep users apart by it reports no cached tokens. Null: no user asks.</summary>
    public string? CacheSalt { get; init; }
}

/// <param name="Role">system, user, assistant or tool.</param>
/// <param name="Texts">The texts before, between and after the images: one more than there are images.</param>
public sealed record ServerMessage(string Role, IReadOnlyList<string> Texts)
{
    /// <summary>The files, as the client sent them.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Images { get; init; } = [];

    public string? Reasoning { get; init; }

    public IReadOnlyList<ServerCall> Calls { get; init; } = [];

    /// <summary>The call that a tool's message answers.</summary>
    public string? CallId { get; init; }
}

/// <param name="Arguments">As the model wrote them, which is usually JSON.</param>
public sealed record ServerCall(string Id, string Name, string Arguments);
