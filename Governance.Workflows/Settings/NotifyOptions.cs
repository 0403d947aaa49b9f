namespace Governance.Workflows.Settings;

/// <summary>Who is told of votes, rollbacks, halts and batches; section <c>Mesh:Notify</c>. Never show an address or the secret.</summary>
internal sealed class NotifyOptions
{
    public const string Section = "Mesh:Notify";

    /// <summary>URLs that get signed Standard Webhooks, separated by spaces.</summary>
    public string Webhook { get; set; } = "";

    /// <summary>Signs the webhooks: <c>whsec_</c> and 24 to 64 bytes in base64. Give two while you replace it.</summary>
    public string WebhookSecret { get; set; } = "";

    /// <summary>URLs of Slack's incoming webhooks.</summary>
    public string Slack { get; set; } = "";

    /// <summary>URLs of Teams' Workflows webhooks.</summary>
    public string Teams { get; set; } = "";

    /// <summary>URLs of ntfy topics.</summary>
    public string Ntfy { get; set; } = "";

    /// <summary>Names of Dapr output bindings that send mail. They need daprd.</summary>
    public string Binding { get; set; } = "";

    /// <summary>The router's address for the links in messages. AppHost and <c>mesh serve</c> default to their own.</summary>
    public string PublicUrl { get; set; } = "";
}
