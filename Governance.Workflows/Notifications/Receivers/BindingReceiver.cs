using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Dapr;
using Dapr.Client;
using Governance.Workflows.Notifications.Messages;
using Grpc.Core;

namespace Governance.Workflows.Notifications.Receivers;

/// <summary>A Dapr output binding. Dapr's mail bindings send the data as HTML, and take the subject from the metadata.</summary>
internal sealed partial class BindingReceiver(string binding, Func<DaprClient> dapr, TimeProvider time)
    : Receiver($"binding {binding}", $"binding {binding}", time)
{
    public const string NoBindings = "The embedded sidecar has no bindings. Use a webhook, or run daprd: AppHost with Mesh__Sidecar=daprd, or containers.";

    private const int MaxCauseBytes = 300;

    protected override async Task<Attempt> TryAsync(Notice notice, CancellationToken cancellationToken)
    {
        var facts = notice.Facts.Select(fact => $"<p><b>{fact.Name}:</b> {WebUtility.HtmlEncode(fact.Text)}</p>\n");
        var html = $"<h3>{WebUtility.HtmlEncode(notice.Title)}</h3>\n{string.Concat(facts)}"
            + $"<p><a href=\"{WebUtility.HtmlEncode(notice.Link)}\">{Notice.LinkText}</a></p>\n<p><small>{notice.Id}</small></p>\n";
        try
        {
            await dapr().InvokeBindingAsync(new BindingRequest(binding, "create")
            {
                Data = Encoding.UTF8.GetBytes(html),
                Metadata = { ["subject"] = notice.Title },
            }, cancellationToken);
            return new(AttemptResult.Delivered);
        }
        catch (DaprException fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (fault.InnerException as RpcException)?.Status switch
            {
                { StatusCode: StatusCode.Unimplemented } => new(AttemptResult.Unavailable, NoBindings),
                null or { StatusCode: StatusCode.Unavailable } => new(AttemptResult.Unavailable, "The Dapr sidecar does not answer."),
                { Detail: var detail } => new(AttemptResult.Refused, $"{Fact.Of("Dapr", Url().Replace(detail, "(URL)"), MaxCauseBytes)}"),
            };
        }
    }

    /// <summary>A binding's error may quote its address.</summary>
    [GeneratedRegex(@"\w+://\S+")]
    private static partial Regex Url();
}
