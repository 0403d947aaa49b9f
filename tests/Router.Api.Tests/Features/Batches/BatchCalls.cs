using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Documents;
using static Router.Api.Tests.Features.Documents.CollectionCalls;

namespace Router.Api.Tests.Features.Batches;

internal static class BatchCalls
{
    public const string BatchesUrl = "/v1/batches", Chat = "/v1/chat/completions";

    public static string Line(string id, object body, string url = Chat) => JsonSerializer.Serialize(new { custom_id = id, method = "POST", url, body });

    public static string Question(string id, string? text = null, string model = "mesh") =>
        Line(id, new { model, messages = new[] { new { role = "user", content = text ?? id } }, max_tokens = 4 });

    public static string[] Questions(int count) => [.. Enumerable.Range(1, count).Select(i => Question($"row {i}"))];

    public static (int Total, int Completed, int Failed) CountsOf(JsonNode batch) =>
        batch["request_counts"]! is var counts ? ((int)counts["total"]!, (int)counts["completed"]!, (int)counts["failed"]!) : default;

    public static void MoveDate(this RouterHost router, TimeSpan by)
    {
        if (router.Services.GetRequiredService<TimeProvider>() is RunningClock running)
            running.Ahead += by;
        else
            router.Clock.DateOffset += by;
    }

    /// <summary>Moves the date past each pause.</summary>
    /// <param name="holds">Null: until the batch is complete.</param>
    public static Task RunThroughPausesAsync(this RouterHost router, string id, Func<JsonNode, bool>? holds = null) => router.Client.UntilAsync(id, now =>
    {
        router.MoveDate(TimeSpan.FromSeconds(now["mesh"]!["paused"] is null ? 0 : 5));
        return holds?.Invoke(now) ?? now["completed_at"] is not null;
    });

    extension(HttpClient client)
    {
        public Task<string> SubmitAsync(string[] lines, string endpoint = Chat) =>
            client.SubmitAsync(Encoding.UTF8.GetBytes(string.Join('\n', lines)), endpoint);

        public async Task<string> SubmitAsync(byte[] bytes, string endpoint = Chat)
        {
            var file = (string)(await JsonOfAsync(client.TryUploadAsync("rows.jsonl", bytes, "batch")))["id"]!;
            return (string)(await JsonOfAsync(client.PostAsJsonAsync(BatchesUrl, new { input_file_id = file, endpoint, completion_window = "24h" })))["id"]!;
        }

        public async Task<JsonNode> UntilAsync(string id, Func<JsonNode, bool> holds)
        {
            JsonNode batch = null!;
            await Eventually.HoldsAsync(async () => holds(batch = await client.JsonAsync($"{BatchesUrl}/{id}")), "the batch is so", seen: () => $"{batch}");
            return batch;
        }

        public async Task<JsonNode> EndedAsync(string id, string status = "completed")
        {
            var batch = await client.UntilAsync(id, now => (string?)now["status"] is "completed" or "failed" or "expired" or "cancelled");
            Assert.True(status == (string?)batch["status"] && batch[$"{status}_at"] is not null, $"{batch}");
            return batch;
        }

        /// <returns>Why.</returns>
        public async Task<string> PausedAsync(string id) =>
            (string)(await client.UntilAsync(id, now => now["mesh"]!["paused"] is not null))["mesh"]!["paused"]!;

        /// <param name="kind"><c>output</c> or <c>error</c>.</param>
        public async Task<JsonNode[]> ResultsAsync(JsonNode batch, string kind = "output") => (string?)batch[$"{kind}_file_id"] is not { } file ? []
            : [.. (await client.GetStringAsync($"/v1/files/{file}/content")).TrimEnd('\n').Split('\n').Select(line => JsonNode.Parse(line)!)];

        /// <summary>Each of the <see cref="Questions"/> has one answer, in their order.</summary>
        public async Task AnsweredAsync(string id, int count)
        {
            var batch = await client.EndedAsync(id);
            Assert.Equal((count, count, 0), CountsOf(batch));
            Assert.Equal(Enumerable.Range(1, count).Select(i => $"row {i}"), (await client.ResultsAsync(batch)).Select(one => (string?)one["custom_id"]));
        }
    }
}

/// <summary>Holds a scripted loop's answers before their first token.</summary>
internal sealed class Gate
{
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _come, _waiting;

    /// <param name="passing">So many answers are not held.</param>
    public Gate(ScriptedLoop loop, int passing = 0) => loop.Before = async (token, cancellationToken) =>
    {
        if (token > 0 || Interlocked.Increment(ref _come) <= passing)
            return;
        Interlocked.Increment(ref _waiting);
        await _open.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
    };

    public Task HoldsAsync(int count) => Eventually.HoldsAsync(() => Volatile.Read(ref _waiting) == count, seen: () => $"{_waiting} wait");

    public void Open() => _open.SetResult();
}
