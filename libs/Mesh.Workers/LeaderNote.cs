using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>Keeps the <see cref="FirstModel"/> for the next start.</summary>
public sealed class LeaderNote(ExpertDirectory experts, IConfiguration configuration) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        ExpertSpec? noted = null;
        for (var now = experts.Now; ; now = experts.Now)
        {
            if (now.Families.FirstLoaded is { } leader && now.Find(new(leader)) is { } row
                && ((row.State == ReplicaState.Ready && row.Spec != noted) || row.Spec.Tuning != noted?.Tuning))
                new FirstModel(configuration[PathSettings.Data]!, configuration["Mesh:Models"]!).Write(noted = row.Spec);
            await now.Replaced.WaitAsync(stoppingToken);
        }
    }
}
