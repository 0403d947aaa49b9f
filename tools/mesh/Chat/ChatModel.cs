using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Tool.Client;
using Mesh.Tool.Corrections;

namespace Mesh.Tool.Chat;

/// <summary>A model of a router that writes text.</summary>
internal sealed class ChatModel(GovernanceClient router, string name)
{
    public const string Default = "mesh";

    private const int MaxName = 256, MaxListed = 50;

    /// <summary>Images are uploaded to be counted, and the model may have to load.</summary>
    private static readonly TimeSpan ImageCountTimeout = TimeSpan.FromMinutes(10);

    public string Name => name;

    public MemoryClient Memories { get; } = new(router);

    /// <exception cref="ToolException">The router has no such model, or it cannot chat.</exception>
    public static async Task<ChatModel> FindAsync(GovernanceClient router, string name, CancellationToken cancellationToken)
    {
        var experts = await router.ExpertsAsync(cancellationToken);
        var listed = await ListedAsync(router, name, cancellationToken);
        var expert = experts.FirstOrDefault(e => e.IsCalled(listed?.Id ?? name));
        if (expert is { Model.EmbeddingsOnly: true })
            throw ToolException.Usage($"The model '{name}' is for embeddings only. Choose one that writes text.");
        if (listed is not null)
            return new(router, listed.Id);
        if (expert is not null)
            throw new ToolException(ExitCode.Refused, $"The model '{name}' is {expert.State}{(expert.Reason is { } why ? $": {why}" : ".")}");
        var all = (await router.GetAsync("v1/models", ChatWire.Default.ListedModels, cancellationToken)).Data;
        string[] names = [.. all.Select(model => model.Id).Where(id => !experts.Any(e => e.Model is { EmbeddingsOnly: true } && e.IsCalled(id)))];
        throw ToolException.Usage($"There is no model '{(name.Length <= MaxName ? name : name[..MaxName] + "...")}'. Models: {string.Join(", ", names.Take(MaxListed))}"
            + (names.Length > MaxListed ? $" and {names.Length - MaxListed} more; `mesh experts` lists them." : ".")
            + (name.Any(char.IsWhiteSpace) ? $" The model comes before the prompt: mesh chat {Default} 'PROMPT'" : ""));
    }

    /// <summary>In tokens. It can change when the model is loaded.</summary>
    public async Task<int?> ContextLengthAsync(CancellationToken cancellationToken) => (await ListedAsync(router, name, cancellationToken))?.ContextLength;

    public async Task<bool> SeesAsync(CancellationToken cancellationToken) =>
        (await ListedAsync(router, name, cancellationToken))?.Architecture?.InputModalities?.Contains("image") == true;

    /// <summary>Why a GPU stays unused, and what to do. Null if one is used or there is none. Ask once the model is loaded.</summary>
    public async Task<string?> UnusedGpuAsync(CancellationToken cancellationToken)
    {
        var experts = await router.ExpertsAsync(cancellationToken);
        var isEnsemble = !experts.Any(e => e.IsCalled(name));
        if (experts.FirstOrDefault(e => e is { GpuLayers: 0, DeviceReason: not null } && (isEnsemble || e.IsCalled(name))) is not { } slow)
            return null;
        var reason = slow.DeviceReason!.ReplaceLineEndings(" ");
        return $"{slow.Called} runs on the CPU, not the GPU. {reason} " + (reason.Contains("GPU memory", StringComparison.Ordinal)
            ? "Choose a smaller model, or close other programs that use the GPU."
            : "Check it with `mesh doctor`. After a fix, run `mesh down` and start again.");
    }

    /// <summary>The tokens of the prompt that these messages make. For a model on another server, it is a high estimate.</summary>
    public async Task<int> CountAsync(Message[] messages, CancellationToken cancellationToken)
    {
        const int BytesPerToken = 3, TokensPerMessage = 8, TokensPerImage = 500;
        try
        {
            return router.Read(
                await router.PostAsync("v1/tokenize", JsonSerializer.Serialize(new(name, messages), ChatWire.Default.CountRequest), cancellationToken,
                    more: messages.Any(message => message.Images.Count > 0) ? ImageCountTimeout : default),
                ChatWire.Default.CountAnswer).Count;
        }
        catch (ToolException refusal) when (refusal.Reason == ApiErrors.UnsupportedValue)
        {
            return messages.Sum(message => TokensPerMessage + Encoding.UTF8.GetByteCount(message.Content) / BytesPerToken + message.Images.Count * TokensPerImage);
        }
    }

    /// <summary>What a request for it waits for; null if no model.</summary>
    public async Task<string?> LoadingAsync(CancellationToken cancellationToken)
    {
        var experts = await router.ExpertsAsync(cancellationToken);
        return experts.FirstOrDefault(e => e.IsCalled(name)) switch
        {
            { State: "loading", Model: null, Reason: { } download } => $"Waiting for {name}: {download}",
            { State: "loading" or "unloaded" } => $"Loading {name}...",
            // The router does not tell who the members of an ensemble are.
            null when experts.Any(e => e is { State: "loading", Model: not null }) || experts.All(e => !e.IsLoaded) => $"Loading {name}...",
            _ => null,
        };
    }

    /// <exception cref="ToolException">It was refused, or broke off.</exception>
    public IAsyncEnumerable<ChatChunk> AnswerAsync(ChatRequest request, CancellationToken cancellationToken) =>
        ChunksAsync(router, JsonSerializer.Serialize(request, ChatWire.Default.ChatRequest), cancellationToken);

    /// <inheritdoc cref="AnswerAsync"/>
    public static async IAsyncEnumerable<ChatChunk> ChunksAsync(
        GovernanceClient router, string json, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var data in router.StreamAsync("v1/chat/completions", json, cancellationToken))
        {
            if (data.AsSpan().SequenceEqual("[DONE]"u8))
                yield break;
            var chunk = router.Read(router.Json(data), ChatWire.Default.ChatChunk);
            if (chunk.Error is not null)
                throw Problem.Of(HttpStatusCode.OK, data, router.Url, router.Service);
            yield return chunk;
        }
        throw new ToolException(ExitCode.Unreachable, $"The connection to {router.Url} was closed before the answer was complete.");
    }

    /// <summary>The router knows which spellings mean a model. A name of only dots would be another path.</summary>
    public static async Task<ListedModel?> ListedAsync(GovernanceClient router, string name, CancellationToken cancellationToken) =>
        name.Trim('.') is { Length: > 0 and <= MaxName } && !name.Any(char.IsControl)
        && await router.FindBytesAsync($"v1/models/{Uri.EscapeDataString(name)}", cancellationToken) is { } found
            ? router.Read(router.Json(found), ChatWire.Default.ListedModel)
            : null;
}
