using System.Net;
using System.Text.Json.Serialization;
using Mesh.Tool.Documents;

namespace Mesh.Tool.Batches;

internal sealed record Batch(
    string Id, string Status, RequestCounts RequestCounts, BatchDetails Mesh, string InputFileId, string? OutputFileId, string? ErrorFileId,
    Listing<LineError>? Errors, Dictionary<string, string>? Metadata)
{
    public bool HasEnded => Status is "completed" or "failed" or "expired" or "cancelled";
    public IEnumerable<string> Results => new[] { OutputFileId, ErrorFileId }.OfType<string>();
    public string Progress => $"{Status.Replace('_', ' ')}: {RequestCounts.Completed:N0} of {RequestCounts.Total:N0} answered, "
        + $"{RequestCounts.Failed:N0} failed{(Mesh.SecondsLeft is { } left ? $", {Requests.RecordWords.Time(left)} left" : "")}";
}

internal sealed record RequestCounts(int Total, int Completed, int Failed);
internal sealed record BatchDetails(string? Filename, string? Paused, double? SecondsLeft);
internal sealed record LineError(string Message, int? Line);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Listing<Batch>))]
internal sealed partial class BatchWire : JsonSerializerContext;

/// <summary>Sends lines as they are made, so that prompts need neither memory nor a temporary file.</summary>
internal sealed class LinesContent(IAsyncEnumerable<byte[]> lines) : HttpContent
{
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        await foreach (var line in lines)
            await stream.WriteAsync(line);
    }

    protected override bool TryComputeLength(out long length) => (length = 0) > 0;
}
