using System.Text;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Features.Documents;

internal static class CollectionCalls
{
    public const string Stores = "/v1/vector_stores";
    public const string Trains = "Second class tickets for trains are refunded within ten days.",
        Leave = "Everybody has thirty days of leave each year.";

    extension(HttpClient client)
    {
        /// <summary>Returns when the files are indexed.</summary>
        public async Task<string> CollectAsync(params (string Name, string Text)[] files)
        {
            var id = (await client.CallAsync(Stores, new { name = "handbook" })).Id;
            foreach (var (name, text) in files)
                await client.PutFileAsync(id, name, text);
            await client.IndexedAsync(id);
            return id;
        }

        public async Task<string> PutFileAsync(string collection, string name, string text) =>
            (string)(await JsonOfAsync(client.TryPutFileAsync(collection, name, text)))["id"]!;

        public Task<HttpResponseMessage> TryPutFileAsync(string collection, string name, string text) => client.PutAsync(
            $"/mesh/collections/{collection}/files?name={Uri.EscapeDataString(name)}", new ByteArrayContent(Encoding.UTF8.GetBytes(text)));

        public async Task<string> UploadAsync(string name, string text) =>
            (string)(await JsonOfAsync(client.TryUploadAsync(name, Encoding.UTF8.GetBytes(text))))["id"]!;

        public Task<HttpResponseMessage> TryUploadAsync(string name, byte[] bytes, string purpose = "assistants", int? seconds = null)
        {
            var form = new MultipartFormDataContent { { new ByteArrayContent(bytes), "file", name }, { new StringContent(purpose), "purpose" } };
            if (seconds is not null)
                form.Add(new StringContent($"{seconds}"), "\"expires_after[seconds]\"");
            return client.PostAsync("/v1/files", form);
        }

        public async Task<JsonNode> IndexedAsync(string collection)
        {
            JsonNode? store = null;
            await Eventually.AnswersAsync(
                async () => (string?)(store = await client.JsonAsync($"{Stores}/{collection}"))["status"] == "completed", "it is indexed");
            return store!;
        }

        /// <summary>The texts of the passages.</summary>
        public async Task<string[]> FindAsync(string collection, string query, object? filters = null) =>
            [.. (await client.CallAsync($"{Stores}/{collection}/search", new { query, filters })).Json["data"]!.AsArray()
                .Select(found => (string)found!["content"]![0]!["text"]!)];

        public Task<JsonNode> ShareAsync(string collection, bool everybody, params string[] users) =>
            JsonOfAsync(client.PutAsJsonAsync($"/mesh/collections/{collection}/sharing", new { everybody, users }));

        public Task<JsonNode> JsonAsync(string path) => JsonOfAsync(client.GetAsync(path));

        public Task<JsonNode> RemoveAsync(string path) => JsonOfAsync(client.DeleteAsync(path));

        public async Task<string[]> IdsAsync(string path) =>
            [.. (await client.JsonAsync(path))["data"]!.AsArray().Select(item => (string)item!["id"]!)];
    }

    public static async Task<JsonNode> JsonOfAsync(Task<HttpResponseMessage> call)
    {
        using var response = await call;
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }
}
