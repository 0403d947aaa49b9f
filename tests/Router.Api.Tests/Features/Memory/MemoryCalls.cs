using System.Text.Json.Nodes;
using Mesh.Features.Memory.Storage;
using Mesh.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Features.Memory;

/// <param name="Used">The header that names the memories.</param>
internal sealed record Answered(string Text, string? Used, string? Label, string? Warning)
{
    public JsonNode Json => JsonNode.Parse(Text)!;
    public string Id => (string)Json["id"]!;
}

internal static class MemoryCalls
{
    public const string Question = "Which port does the billing service listen on?", Secret = "port 8186", Correction = $"The billing service listens on {Secret}.";
    public const string Memories = "/mesh/memories", Chat = "/v1/chat/completions";

    public static Task<RouterHost> StartAsync(Database store, MemoryLimits? limits = null) =>
        RouterHost.StartAsync(new ScriptedLoop(), builder =>
            builder.Services.AddSingleton(store).AddSingleton(limits ?? new()));

    public static string LastPrompt(this RouterHost router) => ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests[^1].Prompt.Span);

    public static HttpClient As(this RouterHost router, string key)
    {
        router.Client.DefaultRequestHeaders.Authorization = new("Bearer", key);
        return router.Client;
    }

    public static async Task<Answered> CallAsync(this HttpClient client, string path, object body)
    {
        using var response = await client.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return new(text, Header("x-mesh-memories") ?? Header("x-mesh-memory"), Header("x-mesh-label"), Header("x-mesh-warning"));

        string? Header(string name) => response.Headers.TryGetValues(name, out var values) ? values.Single() : null;
    }

    public static async Task<string> RememberAsync(this HttpClient client, string correction = Correction, string question = Question, bool untrusted = false) =>
        (await client.CallAsync(Memories, new { question, correction, untrusted_machines = untrusted })).Id;

    public static Task<Answered> ChatAsync(this HttpClient client, string content = Question, string model = "mesh", object? mesh = null) =>
        client.CallAsync(Chat, new { model, messages = new[] { Turn("user", content) }, max_tokens = 4, mesh });

    public static object Turn(string role, string content) => new { role, content };

    public static async Task<string[]> ListAsync(this HttpClient client, string query = "") =>
        [.. (await client.GetFromJsonAsync<JsonNode>(Memories + query))!["data"]!.AsArray().Select(memory => (string)memory!["id"]!)];

    public static async Task ForgetAsync(this HttpClient client, string rest) => (await client.DeleteAsync(Memories + rest)).EnsureSuccessStatusCode().Dispose();

    public static async Task<string?> CodeAsync(this Task<HttpResponseMessage> call, int status) =>
        (await RouterHost.ErrorAsync(await call, status)).GetProperty("code").GetString();
}
