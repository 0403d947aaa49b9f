using System.Text.Json;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Nodes;

namespace Mesh.Tunnels;

/// <summary>The newest head and the orders that this gateway has. Machines verify both themselves.</summary>
public sealed class MeshNews(string? head, ActsSnapshot acts, long configuration)
{
    private static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private readonly TaskCompletionSource _outdated = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string? Head => head;

    /// <summary>The same object for as long as the orders stay the same.</summary>
    public ActsSnapshot Acts => acts;

    /// <summary>A <see cref="HeadNews"/>.</summary>
    public byte[] Json => field ??= JsonSerializer.SerializeToUtf8Bytes(new HeadNews(head, acts.Halts, acts.Resumes, configuration), SnakeCase);

    /// <summary>Completes when there is something newer.</summary>
    public Task Outdated => _outdated.Task;

    public void Outdate() => _outdated.TrySetResult();
}
