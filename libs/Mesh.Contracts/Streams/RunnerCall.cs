using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Streams;

/// <summary>A call of <see cref="ILocalRunner"/> on a <see cref="RunnerLink"/>.</summary>
[JsonDerivedType(typeof(Profile), 1), JsonDerivedType(typeof(Follow), 2), JsonDerivedType(typeof(Want), 3)]
[JsonDerivedType(typeof(Embed), 4), JsonDerivedType(typeof(Identify), 5), JsonDerivedType(typeof(Digest), 6)]
[JsonDerivedType(typeof(Tokenizer), 7), JsonDerivedType(typeof(DownloadFiles), 8), JsonDerivedType(typeof(OpenSteps), 9)]
[JsonDerivedType(typeof(DeletePrompts), 10)]
public abstract record RunnerCall
{
    public sealed record Profile : RunnerCall;
    public sealed record Follow(NewsQuery Query) : RunnerCall;
    public sealed record Want(ReplicaId Replica, Wanted Wanted, ExpertSpec? Spec) : RunnerCall;
    public sealed record Embed(ReplicaId Replica, byte[] Texts) : RunnerCall;
    public sealed record Identify(ReplicaId Replica) : RunnerCall;
    public sealed record Digest(ReplicaId Replica) : RunnerCall;
    public sealed record Tokenizer(ReplicaId Replica, int Offset) : RunnerCall;
    public sealed record DownloadFiles(DownloadOrder Order) : RunnerCall;
    public sealed record OpenSteps(ReplicaId Replica, int IdleBeats, bool Signs) : RunnerCall;
    public sealed record DeletePrompts(PromptDeletions Deletions) : RunnerCall;
}

/// <summary>Has the result of its call, or else the <paramref name="Fault"/>.</summary>
/// <param name="IsHeartbeat">The call goes on, and another reply follows. That of a download has the <paramref name="Progress"/>.</param>
public sealed record RunnerReply(
    string? Fault = null, bool IsHeartbeat = false, Download? Progress = null, WorkerProfile? Profile = null, RunnerNews? News = null,
    ExpertStatus? Status = null, byte[]? Bytes = null, string? Hash = null, DownloadReport? Report = null, int? Count = null);

/// <summary>Reflection would cost each end a quarter of a second before the first answer.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(RunnerCall)), JsonSerializable(typeof(RunnerReply))]
public sealed partial class RunnerJson : JsonSerializerContext;
