using Aspire.Hosting.ApplicationModel;
using CommunityToolkit.Aspire.Hosting.Dapr.Certificates;

namespace CommunityToolkit.Aspire.Hosting.Dapr;

/// <summary>How Dapr's programs are started, in the application and in the trial before it. A port is a text, or the endpoint that will have one.</summary>
/// <param name="version">Null where it is not known.</param>
internal sealed class DaprFlags(Sentry sentry, Version? version)
{
    private const string Host = "127.0.0.1";

    /// <summary>Up to 1.16 <c>--disseminate-timeout</c> is a delay. From this version it is the deadline after which placement drops the sidecars that have not answered.</summary>
    private static readonly Version DeadlineSince = new(1, 17);

    public IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string>
    {
        ["DAPR_HOST_IP"] = Host,
        ["DAPR_SENTRY_TOKEN_FILE"] = sentry.TokenFile,
        ["DAPR_TRUST_ANCHORS"] = sentry.Anchors,
    };

    /// <summary>For all three programs.</summary>
    public async Task<object[]> CommonAsync() => ["--sentry-address", await sentry.AddressAsync(), "--enable-metrics=false"];

    public object[] Placement(object grpc, object healthz, object raft) =>
    [
        .. Server(grpc, healthz), "--initial-cluster", Address(raft, "dapr-placement-0="),
        // The least it takes: every actor call is held up for that long when a worker comes or goes.
        .. version is not null && version < DeadlineSince ? ["--disseminate-timeout", "1s"] : Array.Empty<object>(),
    ];

    public object[] Scheduler(object grpc, object healthz, object etcd, object peer, string data) =>
    [
        .. Server(grpc, healthz), "--override-broadcast-host-port", Address(grpc), "--etcd-client-port", etcd,
        // Without TLS: etcd keeps this address with its data, and there is no other member to speak to.
        "--etcd-initial-cluster", Address(peer, "dapr-scheduler-server-0=http://"), "--etcd-data-dir", data, "--identity-directory-write", sentry.SchedulerFolder,
    ];

    /// <summary>Without the flags that name the app and its ports.</summary>
    public static object[] Sidecar(DaprSidecarOptions options, object own, object placement, object scheduler, string config) =>
    [
        "--app-protocol", options.AppProtocol ?? "http", "--app-channel-address", Host, "--read-buffer-size", options.DaprReadBufferSize ?? "64Ki",
        "--dapr-internal-grpc-port", own, "--dapr-internal-grpc-listen-address", Host, "--dapr-listen-addresses", Host,
        "--placement-host-address", Address(placement), "--scheduler-host-address", Address(scheduler),
        "--config", options.Config ?? config, "--log-level", options.LogLevel ?? "warn", "--enable-mtls", "--control-plane-namespace", Sentry.Space,
        // A worker that dies under a living sidecar must give up its actors within seconds.
        "--enable-app-health-check", "--app-health-check-path", "/alive", "--app-health-probe-interval", "1", "--app-health-probe-timeout", "900", "--app-health-threshold", "2",
    ];

    private object[] Server(object grpc, object healthz) =>
    [
        "--port", grpc, "--listen-address", Host, "--healthz-port", healthz, "--healthz-listen-address", Host,
        "--log-level", "warn", "--tls-enabled", "--trust-anchors-file", sentry.AnchorsFile,
    ];

    private static object Address(object port, string prefix = "") =>
        port is EndpointReferenceExpression endpoint ? ReferenceExpression.Create($"{prefix}{Host}:{endpoint}") : $"{prefix}{Host}:{port}";
}
