using System.Buffers.Text;
using Dapr.Client;
using Governance.Workflows.Settings;
using Mesh.Contracts.Settings;

namespace Governance.Workflows.Notifications.Receivers;

/// <summary>The checked <see cref="NotifyOptions"/>. No message repeats a value, because a secret may stand in the wrong setting.</summary>
internal sealed class ReceiverSettings
{
    private const string Prefix = "Mesh__Notify__", SecretPrefix = "whsec_";
    private const int MaxReceivers = 16, MaxPublicUrl = 200;

    private static readonly string[] Names =
    [
        nameof(NotifyOptions.Webhook), nameof(NotifyOptions.WebhookSecret), nameof(NotifyOptions.Slack), nameof(NotifyOptions.Teams),
        nameof(NotifyOptions.Ntfy), nameof(NotifyOptions.Binding), nameof(NotifyOptions.PublicUrl),
    ];

    private readonly List<(string Name, string Kind, Uri Url, HttpForm Form)> _urls = [];
    private readonly List<string> _faults = [];

    /// <exception cref="SettingException">A setting is wrong or missing.</exception>
    public ReceiverSettings(IConfiguration configuration)
    {
        var given = configuration.GetSection(NotifyOptions.Section).AsEnumerable(makePathsRelative: true);
        foreach (var (name, _) in given.Where(s => s.Value is not null && !Names.Contains(s.Key, StringComparer.OrdinalIgnoreCase)))
            _faults.Add($"There is no setting {Prefix}{name.Replace(":", "__")}. Use {string.Join(", ", Names)}, and separate several values by spaces.");
        var options = _faults.Count > 0 ? new() : configuration.GetSection(NotifyOptions.Section).Get<NotifyOptions>() ?? new();
        AddUrls(nameof(options.Webhook), options.Webhook, HttpForms.Webhook(ReadKeys(options)));
        AddUrls(nameof(options.Slack), options.Slack, HttpForms.Slack);
        AddUrls(nameof(options.Teams), options.Teams, HttpForms.Teams);
        AddUrls(nameof(options.Ntfy), options.Ntfy, HttpForms.Ntfy);
        Bindings = Words(options.Binding);
        if (!Bindings.All(name => name.Length <= 253 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')))
            _faults.Add($"{Prefix}Binding must be names of Dapr components, separated by spaces.");
        if (_urls.Count + Bindings.Length > MaxReceivers)
            _faults.Add($"Mesh__Notify names more than {MaxReceivers} receivers.");
        PublicUrl = _urls.Count + Bindings.Length == 0 ? "" : ReadPublicUrl(options.PublicUrl);
        if (_faults.Count > 0)
            throw new SettingException(string.Join('\n', _faults.Distinct()));
    }

    public string[] Bindings { get; }

    /// <summary>In ASCII, without a slash at its end. Empty if there is no receiver.</summary>
    public string PublicUrl { get; }

    public Receiver[] Create(Func<DaprClient> dapr, TimeProvider time) =>
    [
        .. _urls.Select(one => new HttpReceiver(one.Name, one.Kind, one.Url, one.Form, time)),
        .. Bindings.Select(name => new BindingReceiver(name, dapr, time)),
    ];

    private void AddUrls(string setting, string value, HttpForm form)
    {
        var (kind, number) = (setting.ToLowerInvariant(), 0);
        foreach (var url in Words(value).Select(UrlOf).DistinctBy(url => url?.AbsoluteUri))
            if (url is null)
                _faults.Add($"{Prefix}{setting} must be http or https URLs, separated by spaces.");
            else if (setting == nameof(NotifyOptions.Ntfy) && url.AbsolutePath.EndsWith('/'))
                _faults.Add($"{Prefix}{setting} must end with the topic, as in https://ntfy.sh/TOPIC.");
            else
                _urls.Add((++number == 1 ? kind : $"{kind}-{number}", kind, url, form));
    }

    private byte[][] ReadKeys(NotifyOptions options)
    {
        var secrets = Words(options.WebhookSecret);
        if (secrets.All(IsSecret) && (secrets.Length > 0 || Words(options.Webhook).Length == 0))
            return [.. secrets.Select(secret => Convert.FromBase64String(secret[SecretPrefix.Length..]))];
        _faults.Add($"{Prefix}WebhookSecret must be {SecretPrefix} and 24 to 64 bytes in base64. Make one with: echo {SecretPrefix}$(openssl rand -base64 32)");
        return [];

        static bool IsSecret(string text) =>
            text.StartsWith(SecretPrefix, StringComparison.Ordinal) && Base64.IsValid(text.AsSpan(SecretPrefix.Length), out var bytes) && bytes is >= 24 and <= 64;
    }

    private string ReadPublicUrl(string value)
    {
        if (UrlOf(value.Trim()) is { UserInfo: "", Query: "", Fragment: "" } url
            && new UriBuilder(url) { Host = url.IdnHost }.Uri.AbsoluteUri.TrimEnd('/') is { Length: <= MaxPublicUrl } text)
            return text;
        _faults.Add($"{Prefix}PublicUrl must be the address at which people reach the router, such as https://mesh.example.org, with no user, query or fragment.");
        return "";
    }

    /// <summary>Other lists of settings have ';' between their parts, so that separates too.</summary>
    private static string[] Words(string? value) => [.. (value ?? "").Split([' ', '\t', '\r', '\n', ';'], StringSplitOptions.RemoveEmptyEntries).Distinct()];

    private static Uri? UrlOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;
}
