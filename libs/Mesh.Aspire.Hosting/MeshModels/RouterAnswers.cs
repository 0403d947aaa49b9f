using System.Net;

namespace Aspire.Hosting.MeshModels;

/// <summary>Of <c>GET /mesh/experts</c>.</summary>
/// <param name="Complete">False while a router that starts has not read which models it has.</param>
internal sealed record ExpertList(Expert[] Experts, bool Complete);

/// <param name="Progress">Of the download until <paramref name="Model"/> is known, then of the load. 0 to 1.</param>
internal sealed record Expert(string Id, string State, string? Reason, float Progress, ExpertModel? Model, string? Device, bool Kept)
{
    /// <summary>What <c>GET /v1/models</c> calls it.</summary>
    public string? Name { get; init; }
}

internal sealed record ExpertModel(int ContextLength, string? Quantization);

/// <summary>A line of <c>POST /api/pull</c>. Sizes are in bytes.</summary>
internal sealed record PullStep(string? Status, string? Error, long Completed, long Total);

/// <summary>Of <c>GET /mesh/status</c>.</summary>
internal sealed record RouterStatus(GovernanceStatus? Governance);

/// <param name="Mesh">Its name; null without a genesis.</param>
internal sealed record GovernanceStatus(string? Lease, bool Halted, string? Mesh);

/// <summary>The router refused a call, or did not answer. The message is for people.</summary>
internal sealed class RouterException(string message) : Exception(message)
{
    /// <summary>It answered with a status from 400 to 499, so waiting would not help.</summary>
    public bool IsRefusal => (int?)Status is >= 400 and < 500;

    /// <summary>Null if it did not answer.</summary>
    public HttpStatusCode? Status { get; init; }

    /// <summary>Such as <c>too_early</c>. Ollama's routes give none.</summary>
    public string? Code { get; init; }
}
