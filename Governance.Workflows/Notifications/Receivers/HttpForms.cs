using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Governance.Workflows.Notifications.Messages;

namespace Governance.Workflows.Notifications.Receivers;

/// <summary>The <see cref="HttpForm"/> of each service.</summary>
internal static partial class HttpForms
{
    private const int MaxSlackHeader = 150, MaxSlackSection = 3000;

    /// <summary>See standardwebhooks.com. Each key signs <c>id.timestamp.body</c> with HMAC-SHA256.</summary>
    public static HttpForm Webhook(IReadOnlyList<byte[]> keys) => (request, notice, now) =>
    {
        var body = JsonSerializer.Serialize(new { type = notice.Type, timestamp = notice.Time.UtcDateTime, data = notice.Data });
        var timestamp = now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var signed = Encoding.UTF8.GetBytes($"{notice.Id}.{timestamp}.{body}");
        request.Headers.Add("webhook-id", notice.Id);
        request.Headers.Add("webhook-timestamp", timestamp);
        request.Headers.Add("webhook-signature", string.Join(' ', keys.Select(key => $"v1,{Convert.ToBase64String(HMACSHA256.HashData(key, signed))}")));
        request.Content = Json(body);
    };

    /// <summary>Block Kit. Slack finds no markup, mention or link in <c>plain_text</c>. A button would need an app that answers clicks.</summary>
    public static void Slack(HttpRequestMessage request, Notice notice, DateTimeOffset now)
    {
        object[] blocks =
        [
            new { type = "header", text = Plain(notice.Title, MaxSlackHeader) },
            .. notice.Facts.Select(fact => new { type = "section", text = Plain($"{fact}", MaxSlackSection) }),
            new { type = "section", text = new { type = "mrkdwn", text = $"<{Escape(notice.Link)}|{Notice.LinkText}>", verbatim = true } },
        ];
        request.Content = Json(JsonSerializer.Serialize(new { text = Escape(notice.Title), blocks, unfurl_links = false, unfurl_media = false }));

        static object Plain(string text, int max) =>
            new { type = "plain_text", text = Escape(Fact.Cut(text, max, rune => Escape($"{rune}").Length)), emoji = false };

        static string Escape(string text) => text.Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;");
    }

    /// <summary>An Adaptive Card of at most 28 KB. A <c>TextRun</c> has no Markdown, unlike a <c>TextBlock</c> or a <c>FactSet</c>.</summary>
    public static void Teams(HttpRequestMessage request, Notice notice, DateTimeOffset now)
    {
        object[] body =
        [
            Line(Run(notice.Title, "Bolder", "Medium")),
            .. notice.Facts.Select(fact => Line(Run($"{fact.Name}: ", "Bolder"), Run(fact.Text))),
        ];
        var card = new Dictionary<string, object>
        {
            ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json",
            ["type"] = "AdaptiveCard",
            ["version"] = "1.2",
            ["body"] = body,
            ["actions"] = new[] { new { type = "Action.OpenUrl", title = Notice.LinkText, url = notice.Link } },
        };
        request.Content = Json(JsonSerializer.Serialize(
            new { type = "message", attachments = new[] { new { contentType = "application/vnd.microsoft.card.adaptive", content = card } } }));

        static object Line(params object[] inlines) => new { type = "RichTextBlock", inlines };

        static object Run(string text, string weight = "Default", string size = "Default") =>
            new { type = "TextRun", text = CardFunction().Replace(text, "{ {"), weight, size };
    }

    /// <summary>What people wrote is only in the body, where ntfy reads no options. A body over 4096 bytes would become an attachment.</summary>
    public static void Ntfy(HttpRequestMessage request, Notice notice, DateTimeOffset now)
    {
        var isPrintable = notice.Title.All(c => c is >= ' ' and <= '~');
        request.Headers.Add("X-Title", isPrintable ? notice.Title : $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(notice.Title))}?=");
        request.Headers.Add("X-Click", notice.Link);
        request.Headers.Add("X-Priority", notice.IsUrgent ? "urgent" : "default");
        request.Content = new StringContent($"{string.Join('\n', notice.Facts)}\n{notice.Link}", Encoding.UTF8, "text/plain");
    }

    private static StringContent Json(string body) => new(body, Encoding.UTF8, "application/json");

    /// <summary>A card would show these as a date or a time.</summary>
    [GeneratedRegex(@"\{\{(?=DATE\(|TIME\()")]
    private static partial Regex CardFunction();
}
