using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Aspire.Hosting.MeshModels;

/// <summary>The calls to a router. Each has a deadline, and fails with a <see cref="RouterException"/>.</summary>
/// <param name="prepare">Adds headers to each request.</param>
internal sealed class RouterClient(MeshRouter router, TimeProvider time, Action<HttpRequestMessage>? prepare = null)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(60), LeaseTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LeasePollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The router itself gives up a download that makes no progress for 5 minutes, and says why.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromMinutes(10);

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>Not the AppHost's factory: its handlers may retry a pull, or cut it short. No proxy knows a local port.</summary>
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>The rate limit that the last answer named; null if there is none.</summary>
    public int? RequestsPerMinute { get; private set; }

    /// <summary>Asking leaves an idle mesh asleep.</summary>
    public Task<ExpertList> ListAsync(CancellationToken cancellationToken) =>
        GetAsync<ExpertList>("/mesh/experts?wake=false&replicas=0", cancellationToken);

    /// <summary>The experts that have one of these names. Asking leaves an idle mesh asleep.</summary>
    public Task<ExpertList> FindAsync(IEnumerable<string> models, CancellationToken cancellationToken) =>
        GetAsync<ExpertList>($"/mesh/experts?wake=false&replicas=0&only={Uri.EscapeDataString(string.Join(',', models))}", cancellationToken);

    /// <summary>Whether clients can ask for it, also if it is an ensemble.</summary>
    public async Task<bool> ListsAsync(string model, CancellationToken cancellationToken) =>
        (await GetAsync<JsonObject>("/v1/models", cancellationToken))["data"]?.AsArray().Any(entry => (string?)entry?["id"] == model) == true;

    /// <summary>Its download stays in the cache.</summary>
    public Task RemoveAsync(string id, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Delete, $"/mesh/experts/{id}", null, (_, _) => Task.FromResult(true), cancellationToken);

    /// <summary>Returns when the model can answer. It downloads only what the cache lacks.</summary>
    /// <param name="updates">Whether the hub is asked for a newer version.</param>
    public Task PullAsync(string model, bool updates, Func<PullStep, Task> report, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Post, "/api/pull", JsonContent.Create(new { model, update = updates }), async (content, deadline) =>
        {
            using var lines = new StreamReader(await content.ReadAsStreamAsync(deadline.Token));
            while (true)
            {
                deadline.CancelAfter(SilenceTimeout);
                var step = JsonSerializer.Deserialize<PullStep>(await lines.ReadLineAsync(deadline.Token) ?? "null", Json);
                if (step is null or { Error: not null })
                    throw new RouterException(step?.Error ?? "The mesh closed the connection before the download was complete.");
                if (step.Status == "success")
                    return true;
                await report(step);
            }
        }, cancellationToken);

    /// <summary>A mesh answers some seconds before it takes changes. After the timeout, the change itself says what is wrong.</summary>
    public async Task WaitForLeaseAsync(CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < LeaseTimeout; await Task.Delay(LeasePollInterval, time, cancellationToken))
            if ((await GetAsync<RouterStatus>("/mesh/status", cancellationToken)).Governance is not { Lease: "lost", Halted: false })
                return;
    }

    public Task<T> GetAsync<T>(string path, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Get, path, null, ReadAsync<T>, cancellationToken);

    public Task<T> PostAsync<T>(string path, HttpContent body, CancellationToken cancellationToken) =>
        CallAsync(HttpMethod.Post, path, body, ReadAsync<T>, cancellationToken);

    private static async Task<T> ReadAsync<T>(HttpContent content, CancellationTokenSource deadline) =>
        await content.ReadFromJsonAsync<T>(Json, deadline.Token) ?? throw new JsonException("The answer is null.");

    private async Task<T> CallAsync<T>(
        HttpMethod method, string path, HttpContent? body, Func<HttpContent, CancellationTokenSource, Task<T>> read,
        CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(CallTimeout, time);
        await using var link = cancellationToken.Register(deadline.Cancel);
        try
        {
            using var request = new HttpRequestMessage(method, await router.Endpoint.GetValueAsync(deadline.Token) + path) { Content = body };
            if (router.ApiKey is { } key)
                request.Headers.TryAddWithoutValidation("x-api-key", (await key.GetValueAsync(deadline.Token))?.Trim());
            else if (File.Exists(router.TokenFile))
                request.Headers.TryAddWithoutValidation("x-api-key", await File.ReadAllTextAsync(router.TokenFile, deadline.Token));
            prepare?.Invoke(request);
            using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
            RequestsPerMinute = response.Headers.TryGetValues("x-ratelimit-limit-requests", out var limits)
                && int.TryParse(limits.First(), out var limit) && limit > 0 ? limit : null;
            return response.IsSuccessStatusCode ? await read(response.Content, deadline)
                : throw Refusal(response.StatusCode, await response.Content.ReadAsStringAsync(deadline.Token));
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or JsonException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var cause = fault is OperationCanceledException ? "The call timed out." : fault.Message;
            throw new RouterException($"The mesh '{router.Endpoint.Resource.Name}' does not answer: {cause}");
        }
    }

    /// <summary>Ollama's routes give <c>error</c> as a text, and the router's others as an object. Governance gives ProblemDetails.</summary>
    private static RouterException Refusal(HttpStatusCode status, string body)
    {
        var answer = body.StartsWith('{') ? JsonNode.Parse(body) : null;
        var error = answer?["error"] ?? answer;
        var details = error as JsonObject;
        var message = (details is null ? error : details["message"] ?? details["detail"])?.ToString();
        return new(message ?? $"The mesh answered with status {(int)status}.") { Status = status, Code = details?["code"]?.ToString() };
    }
}
