using System.Net.Http.Json;
using Mesh.Contracts.Records;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Requests;

internal static class RunningCalls
{
    public const string Chat = "/v1/chat/completions";
    public const string Hi = """ "model":"alpha","max_tokens":50,"messages":[{"role":"user","content":"A private question"}] """;

    /// <summary>Answers stop after three tokens, until they are cancelled.</summary>
    public static void Stall(this ScriptedLoop loop) =>
        loop.Before = (token, stop) => token == 3 ? Task.Delay(Timeout.Infinite, stop) : Task.CompletedTask;

    public static Task<HttpResponseMessage> BeginAsync(
        this HttpClient client, string path = Chat, string fields = Hi, params (string Name, string Value)[] headers)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent($"{{{fields}}}", null, "application/json") };
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        return client.SendAsync(request);
    }

    public static async Task<RunningList> RunningAsync(this HttpClient client) =>
        (await client.GetFromJsonAsync("/mesh/requests/running", RecordJson.Default.RunningList))!;

    /// <summary>Waits for the only request in this state. One that runs must have reached the stall.</summary>
    public static async Task<RunningRequest> ListedAsync(this HttpClient client, RequestState state = RequestState.Running)
    {
        RunningRequest? found = null;
        await Signals.UntilAsync(async () => (found = (await client.RunningAsync()).Requests.SingleOrDefault(
            one => one.State == state && (state != RequestState.Running || one.CompletionTokens == 3))) is not null, $"a request is {state}");
        return found!;
    }

    public static Task<HttpResponseMessage> CancelAsync(this HttpClient client, string id) => client.PostAsync($"/mesh/requests/{id}/cancel", null);

    /// <summary>Cancels a request, and expects its client to be told so.</summary>
    /// <returns>What that client has read.</returns>
    public static async Task<string> CancelAsync(this HttpClient client, string id, Task<HttpResponseMessage> asked, int status = 499)
    {
        using var cancelled = await client.CancelAsync(id);
        Assert.True(cancelled.IsSuccessStatusCode, await cancelled.Content.ReadAsStringAsync());
        using var response = await asked;
        var body = await response.Content.ReadAsStringAsync();
        Assert.Contains("An admin cancelled this request.", body.TrimEnd().Split('\n')[^1]);
        Assert.Equal(status, (int)response.StatusCode);
        return body;
    }
}
