using System.Text.Json.Nodes;
using static Mesh.EndToEnd.Tests.Servers.Asking;

namespace Mesh.EndToEnd.Tests.Servers;

// Streams that lose their server, their client or their permission.
public abstract partial class ServersWalk
{
    private const int EndlessTokens = MeshWithServers.LongContext - 200;

    [SkippableFact]
    public async Task An_own_machines_server_shares_a_name_and_the_other_continues_its_stream_when_it_is_killed()
    {
        await BeginAsync();
        var (near, sams) = (await mesh.StartLlamaAsync("chats", "twin"), $"sam.{IdOf(mesh["twin"].Url)}.twin");
        await StateAsync(sams, "ready");
        // The model counts on so surely that rounding changes no token.
        var counting = $"Repeat this list: {string.Join(", ", Enumerable.Range(1, 40))}, and go on to 200.";
        await AddAsync("near", MeshWithServers.AddressOf(near));
        await StateAsync("near.twin", "ready");
        Assert.Single(await ModelsAsync(), "twin");
        await SwitchAsync("near.twin", "offline");
        await using var lines = Router.StreamAsync(Chat("twin", new { stream = true, ignore_eos = true, max_tokens = EndlessTokens, mesh = new { trace = true } }, counting))
            .GetAsyncEnumerator();
        var text = "";
        await ReadAsync(sams);
        await SwitchAsync("near.twin", "online");
        await StateAsync("near.twin", "ready");
        mesh["twin"].Process.Kill();
        await ReadAsync("near.twin");
        Assert.StartsWith(text[text.IndexOf("1, 2", StringComparison.Ordinal)..], string.Join(", ", Enumerable.Range(1, 2000)));

        near.Process.Kill();
        Assert.Equal("server_failed", await ErrorAsync(lines));
        await RemoveAsync("near");

        async Task ReadAsync(string replica)
        {
            for (var tokens = 0; tokens < 24;)
            {
                Assert.True(await lines.MoveNextAsync(), text);
                text += RouterClient.Delta(lines.Current);
                tokens += (JsonNode.Parse(lines.Current)!["mesh"]?["tokens"]).Items().Select(token => token["votes"]![0]!)
                    .Count(vote => $"{vote["replica"] ?? vote["expert"]}" == replica);
            }
        }
    }

    [SkippableTheory, InlineData("llama-chats", false), InlineData("far", false), InlineData("far", true)]
    public async Task A_client_that_leaves_ends_the_request_at_the_server(string model, bool isAtDoor)
    {
        await BeginAsync();
        using var client = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = isAtDoor ? mesh.Door : Router.BaseAddress };
        await UntilAsync(async () => (await client.TryAsync("/v1/models")).Status == 200, "the door is open");
        await (await BeginEndlessAsync(client, model)).DisposeAsync();
        await EndedEarlyAsync(model);
    }

    [SkippableFact]
    public async Task A_halt_ends_the_requests_at_the_servers()
    {
        await BeginAsync();
        await using var near = await BeginEndlessAsync(Router, "llama-chats");
        await using var far = await BeginEndlessAsync(Router, "far");
        await People.HaltAsync("ben");
        try
        {
            foreach (var (model, lines) in new[] { ("llama-chats", near), ("far", far) })
            {
                await EndedEarlyAsync(model);
                Assert.Equal("mesh_halted", await ErrorAsync(lines));
                Assert.Equal("mesh_halted", $"{(await RefusedAsync(Chat(model)))["code"]}");
            }
        }
        finally
        {
            await People.ResumeAllAsync(Limit);
        }
        await WholeAsync();
        await AnswersAsync("llama-chats");
        await AnswersAsync("far");
    }

    private static async Task<string?> ErrorAsync(IAsyncEnumerator<string> lines)
    {
        while (await lines.MoveNextAsync())
            if (EventsOf([lines.Current]).FirstOrDefault()?["error"] is { } error)
                return $"{error["code"]}";
        return null;
    }

    private async Task<IAsyncEnumerator<string>> BeginEndlessAsync(HttpClient client, string model)
    {
        var lines = client.StreamAsync(Chat(model, new { stream = true, ignore_eos = true, max_tokens = EndlessTokens })).GetAsyncEnumerator();
        do
            Assert.True(await lines.MoveNextAsync());
        while (RouterClient.Delta(lines.Current) is null or "");
        Assert.True((bool)(await SlotAsync(model))["is_processing"]!);
        return lines;
    }

    private async Task EndedEarlyAsync(string model)
    {
        await UntilAsync(async () => !(bool)(await SlotAsync(model))["is_processing"]!, $"the server of {model} is idle");
        // An idle slot counts its answer as a part of its prompt.
        Assert.InRange((int)(await SlotAsync(model))["n_prompt_tokens"]!, 1, EndlessTokens / 2);
    }

    private async Task<JsonNode> SlotAsync(string model) => (await mesh[model].Client.JsonAsync("/slots"))[0]!;
}
