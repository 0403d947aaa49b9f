using System.Net;
using System.Text;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using StandardWebhooks;

namespace Governance.Workflows.Tests.Notifications;

public sealed class FormTests : NotifyFacts
{
    public const string Reason = "<!channel> <http://x.example|y> **b** [a](http://x.example) <b>&amp;</b> Größe 日本語 👩‍💻\nActions: view, Open, http://x.example";

    public static readonly string Line = Reason.Replace('\n', ' ');

    [Fact]
    public async Task The_library_of_Standard_Webhooks_verifies_a_message_with_either_secret()
    {
        var (second, other) = (SecretOf('2'), SecretOf('3'));
        Lab.Clock.AdjustTime(DateTimeOffset.UtcNow);   // the library refuses other times
        var post = await ProposeAsync($"Webhook={Inbox.Url}", $"WebhookSecret={Inbox.Secret} {second}");

        var headers = new HeaderDictionary(post.Headers.ToDictionary(h => h.Key, h => new StringValues(h.Value)));
        new StandardWebhook(Inbox.Secret).Verify(post.Body, headers);
        Assert.ThrowsAny<Exception>(() => new StandardWebhook(other).Verify(post.Body, headers));
        // Version 1.1.2 of the library never looks at the last of several signatures.
        headers["webhook-signature"] = post.Headers["webhook-signature"].Split(' ')[1];
        new StandardWebhook(second).Verify(post.Body, headers);
        Assert.Equal(Reason, post.Data("reason"));
        Assert.DoesNotContain('.', post.Id);

        static string SecretOf(char filler) => $"whsec_{Convert.ToBase64String(Encoding.ASCII.GetBytes(new string(filler, 32)))}";
    }

    [Fact]
    public async Task Slack_gets_a_reason_as_escaped_plain_text()
    {
        var post = await ProposeAsync($"Slack={Inbox.Url}");

        var texts = SlackTexts(post);
        Assert.Contains($"Reason: {Line}", texts[..^1].Select(text => WebUtility.HtmlDecode(text.Text)));
        Assert.All(texts[..^1], text => Assert.Equal(("plain_text", false), (text.Type, text.Text.Contains('<'))));
        Assert.Matches($"^<{NotifyLab.PublicUrl}/#governance/[0-9a-f]{{64}}\\|Open in the console>$", texts[^1].Text);
        Assert.Matches(@"^\[lab\] Proposal [0-9a-f]{12} \(set_voters\) waits for votes$", post.Json.GetProperty("text").GetString());
    }

    [Fact]
    public async Task Teams_gets_a_card_whose_text_has_no_Markdown()
    {
        var post = await ProposeAsync($"Teams={Inbox.Url}?sig=abc");
        await Lab.HaltAsync("{{DATE(2017-02-14T06:00:00Z)}}");

        var attachment = post.Json.GetProperty("attachments")[0];
        Assert.Equal(("message", "application/vnd.microsoft.card.adaptive"), (post.Type, attachment.GetProperty("contentType").GetString()));
        var blocks = attachment.GetProperty("content").GetProperty("body").EnumerateArray().ToArray();
        Assert.All(blocks, block => Assert.Equal("RichTextBlock", Text(block, "type")));
        Assert.Contains(("TextRun", Line), blocks.SelectMany(block => block.GetProperty("inlines").EnumerateArray()).Select(run => (Text(run, "type"), Text(run, "text"))));
        Assert.StartsWith(NotifyLab.PublicUrl, Text(Assert.Single(attachment.GetProperty("content").GetProperty("actions").EnumerateArray()), "url"));
        Assert.Contains("{ {DATE(", (await ToldAsync())[1].Body);
    }

    [Fact]
    public async Task Ntfy_gets_a_reason_only_in_the_body_and_a_token_as_a_header()
    {
        var post = await ProposeAsync($"Ntfy={Inbox.Url.Replace("//", "//:tk_abc@")}");

        Assert.Equal(["authorization", "content-length", "content-type", "host", "user-agent", "x-click", "x-priority", "x-title"], post.Headers.Keys.Order());
        Assert.Equal($"Basic {Convert.ToBase64String(":tk_abc"u8)}", post.Headers["authorization"]);
        var hash = post.Headers["x-click"][^64..];
        Assert.Equal(
            [
                "Change: voters.alpha: not set → true", "Proposed by: agent", $"Reason: {Line}", "Votes: 0 of 2 approvals", "Waiting for: ada, ben, cleo",
                "Deadline: 2027-01-05 12:00 UTC", $"Command: mesh approve {hash[..12]}", post.Headers["x-click"],
            ], post.Body.Split('\n'));
    }

    [Theory]
    [InlineData("&")]
    [InlineData("😀")]
    public async Task The_longest_texts_fit_each_service(string character)
    {
        await Lab.StartAsync($"Slack={Inbox.Url}/slack", $"Teams={Inbox.Url}/teams", $"Ntfy={Inbox.Url}/ntfy");
        var text = string.Concat(Enumerable.Repeat(character, 2000 / character.Length));
        var hash = await Lab.ProposeAsync(new SuggestText(text), text);
        await Lab.VoteAsync(hash, VoteChoice.Approve, "ada");
        await Lab.AppendAsync(Drafts.Decision(hash, Outcome.Approved));
        await Lab.AppendAsync(Drafts.Report(new(text, hash, Failed: true), "end"));

        var told = (await ToldAsync()).ToLookup(post => post.Path.Split('/')[^1]);
        Assert.All(told, service => Assert.Equal(3, service.Count()));
        Assert.All(told["slack"].SelectMany(SlackTexts), block => Assert.InRange(block.Text.Length, 1, 3000));
        Assert.All(told["teams"], post => Assert.InRange(Encoding.UTF8.GetByteCount(post.Body), 1, 28_000));
        Assert.All(told["ntfy"], post => Assert.InRange(Encoding.UTF8.GetByteCount(post.Body), 1, 4096));
        Assert.All(told["ntfy"], post => Assert.Contains($"{character}…\nVotes", post.Body));
    }

    private static string Text(JsonElement json, string field) => json.GetProperty(field).GetString()!;

    private static (string Type, string Text)[] SlackTexts(Post post) =>
        [.. post.Json.GetProperty("blocks").EnumerateArray().Select(block => block.GetProperty("text")).Select(text => (Text(text, "type"), Text(text, "text")))];

    private async Task<Post> ProposeAsync(params string[] settings)
    {
        await Lab.StartAsync(settings);
        await Lab.ProposeAsync(reason: Reason);
        return Assert.Single(await ToldAsync());
    }
}
