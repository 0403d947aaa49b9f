using System.Text.Json;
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

    public ChatRequest With(Thinking thinking) => this with { EnableThinking = thinking.IsOn, ReasoningEffort = thinking.Effort };
}

internal sealed record ChatChunk(
    ChunkChoice[]? Choices = null, JsonElement? Error = null, ChunkMesh? Mesh = null, ChunkProgress? PromptProgress = null);

internal sealed record ChunkProgress(int Total = 0, int Processed = 0, long TimeMs = 0);

internal sealed record ChunkMesh(UsedMemory[]? Memories = null, FallbackReport? Fallback = null);

internal sealed record UsedMemory(string Id, string? Question = null);

internal sealed record ChunkChoice(ChunkDelta? Delta = null, string? FinishReason = null);

internal sealed record ChunkDelta(string? Content = null, string? ReasoningContent = null);

internal sealed record CountRequest(string Model, Message[] Messages, bool AddGenerationPrompt = true);

internal sealed record CountAnswer(int Count);

internal sealed record ListedModel(string Id, int? ContextLength = null, ListedArchitecture? Architecture = null);

internal sealed record ListedArchitecture(string[]? InputModalities = null);

internal sealed record ListedModels(ListedModel[] Data);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ChatRequest))]
[JsonSerializable(typeof(ChatChunk))]
[JsonSerializable(typeof(CountRequest))]
[JsonSerializable(typeof(CountAnswer))]
[JsonSerializable(typeof(ListedModels))]
internal sealed partial class ChatWire : JsonSerializerContext;
