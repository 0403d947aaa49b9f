using System.Text;
using System.Text.Json;
using Mesh.Accounts.Keys;
using Mesh.Accounts.Usage.Storage;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.OpenApi;

namespace Router.Api.Tests.Features.Usage;

/// <summary>A router that requires keys. Its experts are alpha (also called first), beta and gamma, and its ensembles duo and panel.</summary>
public sealed class LimitedRouter : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _data = new();

    public string Data => _data.Path;
    public ApiKeyFile Keys => new(Path.Combine(Data, "api-keys"));
    public string Admin { get; private set; } = "";
    public string[] Settings { get; init; } = [];
    internal RouterHost Host { get; private set; } = null!;

    public Task InitializeAsync()
    {
        Admin = Keys.Add("admin", ApiKeyRole.Admin);
        var path = JsonSerializer.Serialize(Checkout.Model("generalist"));
        _data.Write("experts.json", $$"""
            { "experts": [{ "name": "alpha", "aliases": ["first"], "path": {{path}} }, { "name": "beta", "aliases": ["second"], "path": {{path}} },
                          { "name": "gamma", "path": {{path}} }],
              "ensembles": [{ "name": "duo", "experts": ["alpha", "beta"] }, { "name": "panel", "experts": ["alpha", "beta"], "consensus": true }] }
            """);
        return StartAsync();
    }

    public async Task StartAsync() => Host = await RouterHost.StartAsync(
        settings:
        [
            $"--Mesh:Data={Data}", $"--Mesh:ApiKeysFile={Keys.FilePath}", $"--Mesh:Models={Path.Combine(Data, "experts.json")}",
            TestRouter.SameDate, .. Settings,
        ]);

    /// <returns>A new key.</returns>
    public string Add(KeyLimits limits, string? name = null)
    {
        var key = Keys.Add(name ?? $"key-{Guid.NewGuid():n}", limits: limits);
        Host.Services.GetRequiredService<ApiKeys>().Reload();
        Host.Loop.Reset();
        return key;
    }

    public async Task DisposeAsync() => await Host.DisposeAsync();

    public void Dispose() => _data.Dispose();
}

internal sealed record Reply(int Status, string Text, Dictionary<string, string> Headers)
{
    public JsonElement Json => JsonElement.Parse(Text);

    public long Tokens => Json.GetProperty("usage").GetProperty("total_tokens").GetInt64();
}

internal static class KeyCalls
{
    public const string Chat = "/v1/chat/completions", Hi = "'messages': [{'role': 'user', 'content': 'Hi'}]";

    /// <param name="fields">JSON with single quotes, and without its braces. Null sends a GET.</param>
    public static async Task<Reply> CallAsync(this RouterHost router, string key, string path, string? fields = null, CancellationToken leave = default)
    {
        using var request = new HttpRequestMessage(fields is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Headers.Add("x-api-key", key);
        request.Content = fields is null ? null : new StringContent($"{{{fields.Replace('\'', '"')}}}", Encoding.UTF8, "application/json");
        using var response = await router.Client.SendAsync(request, leave);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(leave),
            response.Headers.ToDictionary(one => one.Key.ToLowerInvariant(), one => string.Join(',', one.Value)));
    }

    public static async Task<IReadOnlyList<UsageRow>> UsageAsync(this RouterHost router, string key, string query = "")
    {
        var reply = await router.CallAsync(key, $"/mesh/usage?{query}");
        Assert.True(reply.Status == 200, reply.Text);
        return reply.Json.Deserialize<UsageReport>(Snake)!.Data;
    }

    public static async Task<long> SpentAsync(this RouterHost router, string key) =>
        (await router.UsageAsync(key)).Sum(row => row.PromptTokens + row.CompletionTokens);

    private static JsonSerializerOptions Snake { get; } = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
}
