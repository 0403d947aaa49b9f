using System.Net;
using System.Text.Json.Serialization;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Batches;

internal sealed record Batch(
    string Id, string Status, RequestCounts RequestCounts, BatchDetails Mesh, string InputFileId, string? OutputFileId, string? ErrorFileId,
    Documents.Listing<LineError>? Errors, Dictionary<string, string>? Metadata)
{
    public bool HasEnded => Status is "completed" or "failed" or "expired" or "cancelled";
    public IEnumerable<string> Results => new[] { OutputFileId, ErrorFileId }.OfType<string>();
    public string Progress => RequestCounts is not ( > 0 and var total, var done, var failed) ? Status : $"{Status.Replace('_', ' ')}: "
        + $"{done:N0} of {total:N0} answered, {failed:N0} failed{(Mesh.SecondsLeft is > 0 and var s ? $", {Time(s)} left" : "")}";
}

internal sealed record RequestCounts(int Total, int Completed, int Failed);
internal sealed record BatchDetails(string? Filename, string? Paused, double? SecondsLeft);
internal sealed record LineError(string Message, int? Line);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Documents.Listing<Batch>))]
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
