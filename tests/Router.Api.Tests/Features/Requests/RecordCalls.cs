using System.Net.Http.Json;
using Mesh.Contracts.Records;

namespace Router.Api.Tests.Features.Requests;

internal static class RecordCalls
{
    public static async Task<RequestList> RecordsAsync(this HttpClient client, string query = "") =>
        (await client.GetFromJsonAsync($"/mesh/requests?{query}", RecordJson.Default.RequestList))!;

    /// <summary>Sends a request, and expects exactly one record of it at once.</summary>
    public static async Task<RequestRecord> RecordOfAsync(this HttpClient client, object body, string path = "/v1/completions")
    {
        using var response = await client.PostAsJsonAsync(path, body);
        var record = Assert.Single((await client.RecordsAsync($"id={response.Headers.GetValues("x-request-id").Single()}")).Requests);
        if (record.Id != record.RequestId)
            Assert.Contains(record.Id, await response.Content.ReadAsStringAsync());
        return record;
    }
}
