using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Contracts.Requests;

namespace Mesh.Tool.Chat;

/// <summary>What is null is left to the router.</summary>
internal sealed record ChatRequest(string Model, double? Temperature = null, int? MaxTokens = null, long? Seed = null, string? KeepAlive = null)
{
    public Message[] Messages { get; init; } = [];

    public bool Stream { get; } = true;

    public bool? ReturnProgress { get; init; }

    public bool? EnableThinking { get; init; }

    public string? ReasoningEffort { get; init; }

    /// <summary>Each is an <see cref="McpTool"/> or a <see cref="FileSearchTool"/>.</summary>
    public object[]? Tools { get; init; }

    public JsonObject? WebSearchOptions { get; init; }

    public RequestMesh? Mesh { get; init; }

    public ChatRequest With(Thinking thinking) => this with { EnableThinking = thinking.IsOn, ReasoningEffort = thinking.Effort };
}

/// <param name="AllowedTools">Null: all.</param>
internal sealed record McpTool(string ServerLabel, string[]? AllowedTools, JsonNode? RequireApproval, string? ServerId, string Type = "mcp");

internal sealed record FileSearchTool(string[] VectorStoreIds, string Type = "file_search");

internal sealed record RequestMesh(Dictionary<string, bool>? Approvals = null, bool? ReadAhead = null);

internal sealed record ChatChunk(
    ChunkChoice[]? Choices = null, JsonElement? Error = null, ChunkMesh? Mesh = null, ChunkProgress? PromptProgress = null);

internal sealed record ChunkProgress(int Total = 0, int Processed = 0, long TimeMs = 0);

internal sealed record ChunkMesh(
    UsedMemory[]? Memories = null, FallbackReport? Fallback = null, ToolCall? Call = null, string[]? ToolWarnings = null, int? ContextTokens = null);

/// <param name="Name">As the model wrote it.</param>
/// <param name="Server">Null for a search.</param>
/// <param name="Output">Null until it has ended.</param>
internal sealed record ToolCall(
    string Id, int Round, string Name, string Tool, string Arguments, string Status, string? Server = null, string? Output = null, ToolSource[]? Sources = null)
{
    public bool IsWaiting => Status == "waiting";

    public string Title => Server is null ? Tool : $"{Server}/{Tool}";
}

/// <summary>A web page, or a passage of a file.</summary>
internal sealed record ToolSource(
    string? Url = null, string? Title = null, int Number = 0, string? Filename = null, int? Page = null, string? Heading = null);

internal sealed record Annotation(FileCitation? FileCitation = null);

internal sealed record FileCitation(int Number);

internal sealed record ToolOffer(OfferedServer[] Servers, bool Search = false);

/// <param name="Legacy">Grants that have only its name hold for it.</param>
internal sealed record OfferedServer(string Name, string? Id = null, bool Legacy = false);

internal sealed record ServerTools(Named[] Tools);

internal sealed record Named(string Name);

internal sealed record UsedMemory(string Id, string? Question = null);

internal sealed record ChunkChoice(ChunkDelta? Delta = null, string? FinishReason = null);

internal sealed record ChunkDelta(string? Content = null, string? ReasoningContent = null, Annotation[]? Annotations = null);

internal sealed record CountRequest(string Model, Message[] Messages, bool AddGenerationPrompt = true);

internal sealed record CountAnswer(int Count);

internal sealed record ListedModel(string Id, int? ContextLength = null, ListedArchitecture? Architecture = null);

internal sealed record ListedArchitecture(string[]? InputModalities = null);

internal sealed record ListedModels(ListedModel[] Data);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ChatRequest))]
[JsonSerializable(typeof(McpTool))]
[JsonSerializable(typeof(FileSearchTool))]
[JsonSerializable(typeof(ChatChunk))]
[JsonSerializable(typeof(CountRequest))]
[JsonSerializable(typeof(CountAnswer))]
[JsonSerializable(typeof(ListedModels))]
[JsonSerializable(typeof(ToolOffer))]
[JsonSerializable(typeof(ServerTools))]
internal sealed partial class ChatWire : JsonSerializerContext;
