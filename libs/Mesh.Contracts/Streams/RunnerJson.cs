using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Streams;

/// <summary>The bodies on a <see cref="RunnerLink"/>. Reflection would cost each end a quarter of a second before the first answer.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ExpertSpec)), JsonSerializable(typeof(NewsQuery)), JsonSerializable(typeof(RunnerNews))]
[JsonSerializable(typeof(WorkerProfile)), JsonSerializable(typeof(StreamAdmission)), JsonSerializable(typeof(byte[]))]
[JsonSerializable(typeof(DownloadOrder)), JsonSerializable(typeof(DownloadReport)), JsonSerializable(typeof(object))]
public sealed partial class RunnerJson : JsonSerializerContext;
