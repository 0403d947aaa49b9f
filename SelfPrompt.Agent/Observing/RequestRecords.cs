using System.Text.Json;
using Mesh.Contracts.Records;
using SelfPrompt.Agent.Client;

namespace SelfPrompt.Agent.Observing;

/// <summary>The router's records of people's requests, and what it makes of them. No read wakes the mesh.</summary>
internal sealed class RequestRecords(MeshClient mesh)
{
    /// <summary>Characters. A server refuses a request line of over 8 KiB.</summary>
    private const int MaxFilter = 6000;

    /// <param name="machines">Empty: all. Too many for a URL also count as all.</param>
    public async Task<WaitReport> WhyAsync(IReadOnlyList<string> machines, CancellationToken cancellationToken) =>
        (await mesh.GetAsync($"mesh/why?{Filter("machine", machines)}", cancellationToken)).Deserialize(RecordJson.Default.WaitReport)!;

    /// <summary>The newest thousand, oldest first.</summary>
    /// <param name="models">Empty: all.</param>
    public async Task<RequestRecord[]> SinceAsync(DateTimeOffset since, IReadOnlyList<string> models, CancellationToken cancellationToken)
    {
        var path = $"mesh/requests?limit=1000&since={since.UtcDateTime:O}&{Filter("model", models)}";
        var list = (await mesh.GetAsync(path, cancellationToken)).Deserialize(RecordJson.Default.RequestList)!;
        // An answer that a machine gave alone says nothing of the mesh's layout.
        return [.. list.Requests.Where(request => !request.Alone && (models.Count == 0 || models.Contains(request.Model))).OrderBy(request => request.At)];
    }

    /// <summary>The number of the newest record. The router reads no file if that is still <paramref name="known"/>.</summary>
    public async Task<long> NewestAsync(DateTimeOffset since, long known, CancellationToken cancellationToken) =>
        (await mesh.GetAsync($"mesh/requests?limit=1&since={since.UtcDateTime:O}&after={known}", cancellationToken))
            .Deserialize(RecordJson.Default.RequestList)!.Requests.Select(request => request.Number).Append(known).Max();

    private static string Filter(string name, IEnumerable<string> values) =>
        string.Join('&', values.Select(value => $"{name}={Uri.EscapeDataString(value)}")) is { Length: <= MaxFilter } query ? query : "";
}
