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
        var list = await ListAsync($"limit=1000&since={since.UtcDateTime:O}&{Filter("model", models)}", cancellationToken);
        return [.. list.Requests.Where(request => models.Count == 0 || models.Contains(request.Model)).OrderBy(request => request.At)];
    }

    /// <summary>The names of all keys that were used lately.</summary>
    public async Task<HashSet<string>> KeysAsync(CancellationToken cancellationToken) =>
        [.. (await ListAsync("limit=1", cancellationToken)).Days.Select(day => day.Key).OfType<string>()];

    private async Task<RequestList> ListAsync(string query, CancellationToken cancellationToken) =>
        (await mesh.GetAsync($"mesh/requests?{query}", cancellationToken)).Deserialize(RecordJson.Default.RequestList)!;

    private static string Filter(string name, IEnumerable<string> values) =>
        string.Join('&', values.Select(value => $"{name}={Uri.EscapeDataString(value)}")) is { Length: <= MaxFilter } query ? query : "";
}
