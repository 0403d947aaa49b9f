using System.Text.Json.Nodes;
using Mesh.Tool.Chat;
using Mesh.Tool.Client;

namespace Mesh.Tool.Launching;

/// <summary>What a coding tool is told about the mesh and the model.</summary>
/// <param name="Key">Never empty, or a tool would fall back on the user's own account.</param>
/// <param name="Context">In tokens; null if another server does not tell.</param>
internal sealed record LaunchTarget(Uri Url, string Key, string Model, int? Context, bool HasTools = true, bool Sees = false)
{
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Why the model runs on the CPU of a machine that has a GPU.</summary>
    public string? UnusedGpu { get; init; }

    /// <summary>Without a password or a final slash.</summary>
    public string Address => Url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');

    /// <summary>Tokens of one answer. The tools keep that much of the context free, and their usual 32,000 would leave nothing.</summary>
    public int? MaxOutput => Context is { } context ? Math.Clamp(context / 8, 1, 32_000) : null;

    /// <summary>Loads the model, because only then is its context certain.</summary>
    /// <exception cref="ToolException">It cannot be loaded, or writes no text.</exception>
    public static async Task<LaunchTarget> LoadAsync(
        GovernanceClient router, string? key, string name, Terminal terminal, CancellationToken cancellationToken)
    {
        var model = await ChatModel.FindAsync(router, name, cancellationToken);
        if (await model.LoadingAsync(cancellationToken) is { } loading)
            terminal.Say($"{loading}");
        var request = new JsonObject { ["model"] = model.Name }.ToJsonString();
        await router.PostAsync("api/generate", request, cancellationToken, LoadTimeout);
        var can = router.Read(await router.PostAsync("api/show", request, cancellationToken), AnswerJson.Default.ShowAnswer).Capabilities;
        return new(router.Url, string.IsNullOrEmpty(key) ? "none" : key, model.Name, await model.ContextLengthAsync(cancellationToken),
            can.Contains("tools"), can.Contains("vision"))
        {
            UnusedGpu = await UnusedGpuAsync(model, cancellationToken),
        };
    }

    public IEnumerable<string> WarningsFor(CodingTool tool)
    {
        if (UnusedGpu is not null)
            yield return UnusedGpu;
        if (!HasTools)
            yield return $"The model '{Model}' does not list support for tools, so {tool.Name} may fail to read or edit files. "
                + $"Choose one that does, as in: mesh launch {tool.Name} qwen3.5:9b";
        if (Context is null)
            yield return $"The context length of '{Model}' is unknown. Set it to at least {tool.MinContext} tokens on its server.";
        if (Context < tool.MinContext)
            yield return $"The model '{Model}' has a context of {Context} tokens, and {tool.Name} needs at least {tool.MinContext}. "
                + "Choose a model with a longer one. If Mesh__Inference__MaxContext or Mesh__Worker__MemoryBudget limits it, "
                + "raise that and restart the mesh.";
    }

    private static async Task<string?> UnusedGpuAsync(ChatModel model, CancellationToken cancellationToken)
    {
        try
        {
            return await model.UnusedGpuAsync(cancellationToken);
        }
        catch (ToolException)
        {
            return null; // the tool matters more than the note
        }
    }
}
