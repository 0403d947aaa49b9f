using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Running;
using Conversation = System.Collections.Generic.List<(string Role, string Content)>;

namespace Mesh.Bench.Peer;

/// <summary>Long conversations at one server. Every server gets the same texts.</summary>
/// <param name="words">Of a long prompt; each is about one token.</param>
/// <param name="savesSlots">It is a llama-server with <c>--slot-save-path</c>.</param>
internal sealed class Workday(Server server, int words, bool isMesh, bool savesSlots)
{
    public const string Alone = "long prompt alone", Disturbed = "long prompt beside a short request",
        During = "16 tokens while another prompt is read", BesideIdle = "64 tokens beside three idle conversations",
        Load = "load and one token", Unloaded = "next turn after an unload", Start = "from the restart to an answer",
        Restarted = "next turn after a restart", WithRestart = "the restart and that turn";

    private const int ShortWords = 8;

    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(300), UnloadTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly string[] Words = "house river road tree stone field town light water bridge hill door wind boat".Split(' ');

    /// <returns>For each figure its seconds, and the prompt tokens that were computed.</returns>
    public async Task<Dictionary<string, (double Seconds, int? Computed)>> RunAsync()
    {
        var figures = new Dictionary<string, (double Seconds, int?)>();
        await server.FirstAnswerAsync();
        await Task.Delay(isMesh ? Server.Settling : TimeSpan.Zero);
        await TurnAsync([], seed: 0, tokens: 16);

        Conversation first = [];
        await TurnAsync(first, seed: 3, words);
        figures[Alone] = await TurnAsync([], seed: 4, words);
        var reading = TurnAsync([], seed: 5, words);
        await Task.Delay(HeadStart);
        figures[During] = await TurnAsync([], seed: 6, tokens: 16);
        figures[Disturbed] = await reading;
        await TurnAsync([], seed: 7, words);
        figures[BesideIdle] = await TurnAsync(first, seed: 8, tokens: 64);

        if (isMesh)
        {
            await UnloadAsync();
            figures[Load] = (await server.AskAsync("Hi", 1), null);
            await UnloadAsync();
        }
        // llama-server cannot unload, but its conversation must stay the same.
        var turn = await TurnAsync(first, seed: 9);
        if (isMesh)
            figures[Unloaded] = turn;
        int? slot = savesSlots ? await SaveSlotsAsync() : null;
        await server.RestartAsync();
        figures[Start] = (await server.FirstAnswerAsync(), null);
        var clock = Stopwatch.StartNew();
        if (slot is { } id)
            await SlotAsync(id, "restore");
        var (_, computed) = await TurnAsync(first, seed: 10);
        figures[Restarted] = (clock.Elapsed.TotalSeconds, computed);
        figures[WithRestart] = (figures[Start].Seconds + figures[Restarted].Seconds, computed);
        return figures;
    }

    /// <summary>Without drafts: an answer to random words often loops, which would flatter the mesh.</summary>
    private async Task<(double, int)> TurnAsync(Conversation chat, int seed, int length = ShortWords, int tokens = 1)
    {
        chat.Add(("user", string.Join(' ', new Random(seed).GetItems(Words, length))));
        var figure = await server.AskAsync(chat, tokens, drafts: false);
        chat.Add(("assistant", "Done."));
        return figure;
    }

    /// <summary>llama-server saves a slot only when a client asks for it.</summary>
    /// <returns>The slot with the longest conversation, which is the last one's.</returns>
    private async Task<int> SaveSlotsAsync()
    {
        var saved = new Dictionary<int, int>();
        foreach (var slot in (await server.Client.GetFromJsonAsync<JsonElement>("/slots")).EnumerateArray())
        {
            var id = slot.GetProperty("id").GetInt32();
            saved[id] = (await SlotAsync(id, "save")).GetProperty("n_saved").GetInt32();
        }
        return saved.MaxBy(slot => slot.Value).Key;
    }

    private async Task<JsonElement> SlotAsync(int id, string action)
    {
        using var response = await server.Client.PostAsJsonAsync($"/slots/{id}?action={action}", new { filename = $"{id}.slot" });
        return await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }

    private async Task UnloadAsync()
    {
        var model = (await ExpertAsync()).GetProperty("id").GetString();
        using var response = await server.Client.PostAsJsonAsync("/api/generate", new { model, keep_alive = 0, stream = false });
        response.EnsureSuccessStatusCode();
        for (var clock = Stopwatch.StartNew(); (await ExpertAsync()).GetProperty("state").GetString() != "unloaded";)
            await Task.Delay(clock.Elapsed < UnloadTimeout ? PollInterval : throw new BenchException($"The mesh did not unload {model}."));
    }

    private async Task<JsonElement> ExpertAsync() =>
        (await server.Client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0];
}
