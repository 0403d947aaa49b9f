using System.ComponentModel;
using System.Text.Json;
using Mesh.Features.Batches;
using Mesh.Platform.Keys;
using Router.Api.Protocols.OpenAI.Documents;

namespace Router.Api.Protocols.OpenAI.Batches;

public sealed record BatchRequest(
    string InputFileId, string Endpoint, [property: Description("Always `24h`.")] string CompletionWindow,
    Dictionary<string, string>? Metadata = null, OutputExpiry? OutputExpiresAfter = null);

public sealed record OutputExpiry(string Anchor, int Seconds);

public sealed record BatchErrors(IReadOnlyList<BatchError> Data, string Object = "list");

public sealed record RequestCounts(int Total, int Completed, int Failed);

public sealed record InputDetails(long CachedTokens);

public sealed record OutputDetails(long ReasoningTokens);

public sealed record BatchTokens(long InputTokens, InputDetails InputTokensDetails, long OutputTokens, OutputDetails OutputTokensDetails)
{
    public long TotalTokens => InputTokens + OutputTokens;
}

public sealed record BatchDetails(
    string Owner, bool Own, string? Filename, [property: Description("Why it waits.")] string? Paused, long? SecondsLeft);

/// <summary>OpenAI's object. An admin sees nothing of what another user's batch holds.</summary>
public sealed class BatchView(Batch batch, Caller reader, bool isHalted, long now) : IListed
{
    private readonly bool _isOwn = reader.Ids.Contains(batch.Owner);

    public string Id => batch.Id;
    public string Object => "batch";
    public string Endpoint => batch.Endpoint;
    public string? Model => batch.Model;
    public string Status => batch.Status;
    public string CompletionWindow => "24h";
    public string? InputFileId => _isOwn ? batch.InputFile : null;
    public string? OutputFileId => _isOwn ? batch.OutputFile : null;
    public string? ErrorFileId => _isOwn ? batch.ErrorFile : null;
    public BatchErrors? Errors => _isOwn && batch.Errors.Count > 0 ? new(batch.Errors) : null;
    public JsonElement? Metadata => _isOwn ? JsonElement.Parse(batch.Metadata) : null;
    public long CreatedAt => Seconds(batch.Created)!.Value;
    public long ExpiresAt => Seconds(batch.Deadline)!.Value;
    public long? InProgressAt => Seconds(batch.Started);
    public long? FinalizingAt => IsCancelled ? null : Seconds(batch.Closed);
    public long? CancellingAt => IsCancelled ? Seconds(batch.Closed) : null;
    public long? CompletedAt => EndedAs(BatchStatus.Completed);
    public long? FailedAt => EndedAs(BatchStatus.Failed);
    public long? ExpiredAt => EndedAs(BatchStatus.Expired);
    public long? CancelledAt => EndedAs(BatchStatus.Cancelled);
    public RequestCounts RequestCounts => new(batch.Total, batch.Completed, batch.Failed);
    public BatchTokens Usage => new(batch.Usage.Input, new(batch.Usage.Cached), batch.Usage.Output, new(batch.Usage.Reasoning));

    public BatchDetails Mesh => new(batch.Sender.Name ?? UserIds.LocalName, _isOwn, _isOwn ? batch.Filename : null,
        isHalted && batch.IsOpen ? "The mesh is halted. The batch goes on when it resumes." : batch.Paused,
        isHalted ? null : (long?)batch.TimeLeft(now)?.TotalSeconds);

    private bool IsCancelled => batch.Status is BatchStatus.Cancelling or BatchStatus.Cancelled;

    private static long? Seconds(long? ticks) => FileView.SecondsOf(ticks ?? long.MaxValue);

    private long? EndedAs(string status) => batch.Status == status ? Seconds(batch.Ended) : null;
}
