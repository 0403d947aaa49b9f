using Mesh.Contracts;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Governance.Http.Doors;

/// <summary>Makes the request for the next hop.</summary>
/// <param name="path">Without the doors' prefix.</param>
/// <param name="host">The door's. The router uses it only to name that address in messages.</param>
/// <param name="proof">Null on the machine.</param>
public class DoorTransform(PathString path, string? host, string? proof) : HttpTransformer
{
    /// <summary>A larger body waits until the router wants it. Otherwise its refusal would be lost with the broken upload.</summary>
    private const int MaxUnaskedBytes = 64 << 10;

    /// <summary>All others are dropped, such as credentials, Dapr's headers and those of proxies.</summary>
    private static readonly string[] PassedHeaders =
    [
        "accept", "user-agent", "if-none-match", "traceparent", "tracestate", "anthropic-", "openai-beta", "x-mesh-",
        "idempotency-key", "x-stainless-retry-count",
    ];

    public static bool Passes(string header) => !header.Equals(DoorProof.Header, StringComparison.OrdinalIgnoreCase)
        && !header.Equals(MeshProtocol.Header, StringComparison.OrdinalIgnoreCase)
        && Array.Exists(PassedHeaders, start => header.StartsWith(start, StringComparison.OrdinalIgnoreCase));

    public override async ValueTask TransformRequestAsync(
        HttpContext context, HttpRequestMessage request, string prefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(context, request, prefix, cancellationToken);
        request.RequestUri = new($"{prefix}{DoorProof.Prefix}{path.ToUriComponent()}{context.Request.QueryString.ToUriComponent()}");
        foreach (var (name, _) in request.Headers.NonValidated.Where(header => !Passes(header.Key)).ToArray())
            request.Headers.Remove(name);
        if (proof is not null)
            request.Headers.Add(DoorProof.Header, proof);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Host", host);
        if (context.Request.ContentLength > MaxUnaskedBytes)
            request.Headers.ExpectContinue = true;
    }
}
