using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Household;

[Trait("Suite", "Full")]
public sealed class KilledRouterTests
{
    private const int Kills = 4, Writers = 4;

    /// <summary>Whether each text must be in the export. One whose write was not answered may be there or not.</summary>
    private readonly ConcurrentDictionary<string, bool> _acknowledged = [];
    private int _writes;

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_router_that_is_killed_among_mixed_writes_has_all_that_it_acknowledged_and_nothing_that_it_deleted(int seed)
    {
        var random = new Random(seed);
        await using var home = new HomeComputer();
        for (var round = 0; ; round++)
        {
            await using var mesh = home.Start("serve", Running.Model);
            await mesh.SaysAsync("The mesh is up");
            var export = await home.Http.GetStringAsync("/mesh/users/local/export");
            Assert.DoesNotContain(_acknowledged, text => export.Contains(text.Key, StringComparison.Ordinal) != text.Value);
            if (round == Kills)
                break;

            using var on = await home.Http.PutAsJsonAsync("/mesh/chats", new { sync = true });
            var (epoch, last) = ((string)(await on.Content.ReadFromJsonAsync<JsonNode>())!["epoch"]!, _writes + random.Next(10, 150));
            Task[] writers = [.. Enumerable.Range(0, Writers).Select(_ => WriteAsync(home.Http, epoch, new(random.Next())))];
            await Eventually.HoldsAsync(
                () => Volatile.Read(ref _writes) >= last || Array.Exists(writers, writer => writer.IsCompleted), "they write", Running.Limit);
            await mesh.DisposeAsync();
            await Task.WhenAll(writers);
        }
        Assert.Equal([false, true], _acknowledged.Values.Distinct().Order());
    }

    private async Task WriteAsync(HttpClient client, string epoch, Random random)
    {
        try
        {
            for (; ; Interlocked.Increment(ref _writes))
            {
                var text = $"{random.NextInt64(1L << 60, long.MaxValue)}";
                var deletion = random.Next(4) switch
                {
                    0 => $"/mesh/memories/{await PostAsync("/mesh/memories", new { question = $"Who has locker {text}?", correction = "Ann." })}",
                    1 => $"/v1/responses/{await PostAsync("/v1/responses", new { input = text, max_output_tokens = 16 })}",
                    2 => $"/mesh/learning/feedback?completion_id={text}{await PostAsync("/mesh/feedback", new { completion_id = text, vote = "up" })}",
                    _ => await PostAsync("/mesh/chats/exchange",
                        new { epoch, chats = new[] { new { id = text, messages = new[] { new { key = "m", role = "user", content = text } } } } }),
                };
                var deletes = deletion is not null && random.Next(3) == 0;
                if (deletes)
                    Check(await client.DeleteAsync(deletion));
                _acknowledged[text] = !deletes;
            }
        }
        catch (HttpRequestException)
        {
            // The router is gone.
        }

        async Task<string?> PostAsync(string path, object body) =>
            await Check(await client.PostAsJsonAsync(path, body)).Content.ReadAsStringAsync() is [_, ..] json
                ? (string?)JsonNode.Parse(json)!["id"] : null;

        // The kill may reach the model's process first.
        static HttpResponseMessage Check(HttpResponseMessage response)
        {
            Assert.False((int)response.StatusCode is >= 400 and <= 500, $"{response.RequestMessage!.RequestUri}: {response.StatusCode}");
            return response.EnsureSuccessStatusCode();
        }
    }
}
