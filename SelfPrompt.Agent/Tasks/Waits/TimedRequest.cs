using Mesh.Contracts.Records;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>A recorded request, with its times as seconds since the first one.</summary>
internal sealed class TimedRequest(RequestRecord record, double arrival)
{
    public RequestRecord Record => record;

    public double Arrival => arrival;

    public double Start => arrival + record.LoadSeconds + record.QueueSeconds;

    public double End => Start + record.ReadSeconds + record.WriteSeconds;

    public double Uncached => Math.Max(0, record.PromptTokens - record.CachedTokens);

    public bool WaitedForLoad => record.Replicas.Any(work => work.Load is not null);

    public bool WaitedFor(LoadReason reason) => record.Replicas.Any(work => work.Load == reason);

    /// <param name="records">Oldest first.</param>
    public static TimedRequest[] Of(IReadOnlyList<RequestRecord> records) =>
        [.. records.Select(one => new TimedRequest(one, (one.At - records[0].At).TotalSeconds))];
}
