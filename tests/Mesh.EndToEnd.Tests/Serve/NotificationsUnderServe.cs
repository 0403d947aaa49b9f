using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;

namespace Mesh.EndToEnd.Tests.Serve;

[Trait("Suite", "Full")]
public sealed class NotificationsUnderServe : IDisposable
{
    private static readonly string Model = Path.Combine(Checkout.Root, "models", "arithmetic.gguf");

    private readonly TemporaryFolder _data = new();
    private readonly int _port = MeshFixture.FreePort();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Approvers_hear_of_a_vote_and_of_a_halt_that_came_while_their_receiver_was_down()
    {
        var inboxPort = MeshFixture.FreePort();
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        var people = new People(router, _data.Path);
        string[] settings =
        [
            $"Mesh__Notify__Webhook=http://127.0.0.1:{inboxPort}/{Inbox.Token}", $"Mesh__Notify__WebhookSecret={Inbox.Secret}",
            "Mesh__Governance__Service__Reminder=00:00:15",
        ];
        string hash;
        await using (var first = Start(settings))
        {
            await using (var inbox = await Inbox.StartAsync(inboxPort))
            {
                await first.SaysAsync("The mesh is up.");
                await people.ReadyAsync(MeshRun.Limit);
                Assert.Equal((0, $"webhook: delivered{Environment.NewLine}"), await TestAsync());

                // By the time of the reminder, the mesh sleeps.
                hash = await people.ProposeAsync("ada", new SetVoters([ExpertId.Parse("arithmetic")]));
                var told = await inbox.TakenAsync(3);
                Assert.Equal(["mesh.test", "proposal.waiting", "proposal.reminder"], told.Select(post => post.Type));
                Assert.Equal($"{router.BaseAddress}#governance/{hash}", told[1].Data("url"));
                using var browser = new HttpClient { DefaultRequestHeaders = { Accept = { new("text/html") } } };
                Assert.Contains("id=\"governance\"", await browser.GetStringAsync(told[1].Data("url")));

                await people.ApproveAsync(hash, "ben", "cleo");
                Assert.Equal("proposal.promoted", (await inbox.TakenAsync(4))[3].Type);
            }
            await people.HaltAsync("ben");
            var (code, said) = await TestAsync();
            Assert.Equal(1, code);
            Assert.Contains("webhook: failed. Cannot connect", said);
            await first.SaysAsync("Failed to notify webhook");
            Assert.DoesNotContain(Inbox.Token, first.Said);
        }

        await using var second = Start(settings);
        await second.SaysAsync("Failed to notify webhook");
        await using var back = await Inbox.StartAsync(inboxPort);
        await people.ResumeAllAsync(MeshRun.Limit);
        var later = await back.TakenAsync(3);
        Assert.Equal(["mesh.halted", "proposal.rolled_back", "mesh.resumed"], later.Select(post => post.Type));
        Assert.Equal(hash, later[1].Data("proposal"));
    }

    [Fact]
    public async Task The_channel_hears_of_a_batch_that_ends_right_after_the_first_start()
    {
        await using var inbox = await Inbox.StartAsync();
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        await using var serve = Start($"Mesh__Notify__Webhook={inbox.Url}", $"Mesh__Notify__WebhookSecret={Inbox.Secret}");
        await serve.UpAsync("router", router, MeshRun.Limit);
        const string Line = """
            {"custom_id":"private","method":"POST","url":"/v1/completions","body":{"model":"arithmetic","prompt":"1+1=","max_tokens":4}}
            """;
        using var form = new MultipartFormDataContent
        {
            { new StringContent("batch"), "purpose" }, { new StringContent(Line), "file", "private.jsonl" },
        };
        var file = await IdAsync(router.PostAsync("/v1/files", form));
        var id = await IdAsync(
            router.PostAsJsonAsync("/v1/batches", new { input_file_id = file, endpoint = "/v1/completions", completion_window = "24h" }));

        await Eventually.HoldsAsync(() => inbox.Taken.Length > 0, limit: MeshRun.Limit, seen: () => serve.Said);
        var post = Assert.Single(inbox.Taken);
        Assert.Equal(("batch.completed", id, "local", "1"), (post.Type, post.Data("id"), post.Data("user"), post.Data("completed")));
        Assert.DoesNotContain("private", post.Body);

        // The router forwards its owner's requests, but does not sign them.
        using var key = SigningKey.Create("router");
        var forged = new BatchEnd(post.Data("mesh"), "router", "batch_1", "failed", "sam", 1, 0, 1, 1, 1);
        using var note = new StringContent(SignedAct.Sign(forged, key).Note.ToString());
        using var refused = await router.PostAsync("/governance/notifications/batches", note);
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.Contains("Only a router", await refused.Content.ReadAsStringAsync());

        static async Task<string> IdAsync(Task<HttpResponseMessage> answer) =>
            (await (await answer).EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
    }

    [Fact]
    public async Task Without_a_receiver_the_test_says_how_to_set_one()
    {
        await using var serve = Start();
        await serve.SaysAsync("The mesh is up.");
        var (code, said) = await TestAsync();
        Assert.Equal(1, code);
        Assert.Contains("Mesh__Notify__Slack=URL", said);
    }

    [Fact]
    public async Task A_wrong_receiver_stops_the_start_and_is_not_shown()
    {
        await using var serve = Start($"Mesh__Notify__Slack=hooks.example.org/{Inbox.Token}");
        Assert.Equal(1, await serve.ExitAsync());
        Assert.Contains("Mesh__Notify__Slack must be http or https URLs", serve.Said);
        Assert.DoesNotContain(Inbox.Token, serve.Said);
    }

    private ServeProcess Start(params string[] variables) => new(
        [Model, $"--Mesh:Data={_data.Path}", $"--Mesh:Port={_port}", "--Mesh:SelfPrompt:Enabled=false", "--verbose"], comesBack: false,
        variables.Select(variable => variable.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]));

    private Task<(int Code, string Said)> TestAsync() => MeshTool.RunAsync(_data.Path, "notify", "test");
}
