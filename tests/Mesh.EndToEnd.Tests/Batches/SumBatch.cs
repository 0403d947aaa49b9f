using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Batches;

/// <summary>A batch of sums. The expert repeats each, so an answer shows whose it is.</summary>
internal sealed class SumBatch(HttpClient router, string path, int count)
{
    private const string Chat = "/v1/chat/completions";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public static async Task<SumBatch> SubmitAsync(HttpClient router, string model, int count)
    {
        var lines = Enumerable.Range(0, count).Select(i => JsonSerializer.Serialize(
            new { custom_id = $"{i}", method = "POST", url = Chat, body = RouterClient.Chat($"What is {SumOf(i)}?", model) }));
        using var form = new MultipartFormDataContent
        {
            { new StringContent(string.Join('\n', lines)), "file", "sums.jsonl" }, { new StringContent("batch"), "purpose" },
        };
        var file = await IdAsync(router.PostAsync("/v1/files", form));
        var id = await IdAsync(router.PostAsJsonAsync("/v1/batches", new { input_file_id = file, endpoint = Chat, completion_window = "24h" }));
        return new(router, $"/v1/batches/{id}", count);

        static async Task<string> IdAsync(Task<HttpResponseMessage> call) =>
            (string)(await (await call).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
    }

    public async Task<int> CountAsync() => (int)(await UntilAsync(_ => true))["request_counts"]!["completed"]!;

    /// <summary>Returns when more lines are done, and not all.</summary>
    public async Task GoesOnAsync()
    {
        var before = await CountAsync();
        var batch = await UntilAsync(now => (int)now["request_counts"]!["completed"]! >= before + 50);
        Assert.Equal("in_progress", (string?)batch["status"]);
    }

    /// <summary>Each line has its own answer, once.</summary>
    public async Task EndsWholeAsync()
    {
        var batch = await UntilAsync(now => now["completed_at"] is not null);
        Assert.True((int)batch["request_counts"]!["completed"]! == count && batch["error_file_id"] is null, $"{batch}");
        var lines = (await router.GetStringAsync($"/v1/files/{batch["output_file_id"]}/content")).TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!);
        Assert.Equal(Enumerable.Range(0, count).Select(i => $"{i}: {SumOf(i)}"), lines.Select(line =>
            $"{line["custom_id"]}: {$"{line["response"]!["body"]!["choices"]![0]!["message"]!["content"]}".Split(" =")[0]}"));
    }

    private static string SumOf(int line) => $"{10 + (line % 80)} + {10 + (line / 80 % 80)}";

    private async Task<JsonNode> UntilAsync(Func<JsonNode, bool> holds)
    {
        JsonNode batch = null!;
        await Eventually.AnswersAsync(async () => holds(batch = (await router.GetFromJsonAsync<JsonNode>(path))!), "the batch goes on", Limit);
        return batch;
    }
}
