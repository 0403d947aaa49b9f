using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Configuration;

namespace Mesh.Runner;

/// <summary>What this worker is called and where its streams are served.</summary>
/// <param name="streams">Null until the port is bound.</param>
public sealed class WorkerIdentity(IConfiguration configuration, Func<Uri?> streams)
{
    public string Name { get; } = configuration[$"{WorkerOptions.Section}:{nameof(WorkerOptions.Name)}"] ?? configuration["Mesh:Instance"] ?? configuration["OTEL_SERVICE_NAME"]
        ?? $"{Environment.MachineName}/{Environment.ProcessId}";

    /// <inheritdoc cref="WorkerProfile.Key"/>
    public string Key => field ??= HashOnThisHost(Name);

    /// <inheritdoc cref="WorkerProfile.Files"/>
    public string Files => field ??= HashOnThisHost($"{configuration["Mesh:Models"]}\n{configuration["Mesh:ModelRoots"]}");

    public string? StreamUrlOf(ExpertId expert) => streams() is { } address ? new Uri(address, StreamContract.PathOf(expert)).AbsoluteUri : null;

    /// <summary>A runner knows neither its host's name nor its address.</summary>
    public ExpertStatus Stamp(ExpertStatus status) =>
        status with { Worker = Name, StreamUrl = StreamUrlOf(status.Id), Protocol = MeshProtocol.Number };

    private static string HashOnThisHost(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Environment.MachineName}\n{text}")).AsSpan(0, 8));
}
