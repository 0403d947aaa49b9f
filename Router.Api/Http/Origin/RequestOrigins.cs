using Mesh.Contracts.Records;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Security;

namespace Router.Api.Http.Origin;

/// <summary>Where HTTP ends: copies what the pipeline must know of a request.</summary>
internal static class RequestOrigins
{
    private const string KeyHeader = "Idempotency-Key";

    /// <summary>OpenAI's and Anthropic's SDKs count their attempts.</summary>
    private const string AttemptHeader = "x-stainless-retry-count";

    extension(HttpContext context)
    {
        /// <summary>Behind the authentication.</summary>
        public RequestOrigin Origin => Read(context);
    }

    private static RequestOrigin Read(HttpContext context)
    {
        var request = context.Request;
        BodyBudget.Share? share = null;
        return new(MeshIdentity.Of(context) ?? MeshIdentity.Keyless(CredentialKind.Guest, Caller.Unknown))
        {
            RequestId = context.Response.Headers["x-request-id"],
            ShowsId = request.Path.StartsWithSegments("/v1"),
            Machine = DoorRequests.MachineOf(context),
            DoorId = Guid.TryParseExact(request.Headers[HomeAttempt.Header], "n", out var id) ? $"{id:n}" : null,
            IsAlone = context.Features.Get<OwnDoorRequest>() is { IsAlone: true },
            Home = context.Features.Get<HomeAttempt>(),
            IsOtherMesh = OtherMeshes.Sent(request),
            IdempotencyKey = request.Headers[KeyHeader],
            MayBeRepeated = request.Headers.ContainsKey(KeyHeader) || request.Headers[AttemptHeader] is [not "0"],
            BodyBytes = request.ContentLength ?? 0,
            ReserveBytes = bytes => LazyInitializer.EnsureInitialized(ref share, () => BodyBudget.ShareOf(context)).Add(bytes),
        };
    }
}
