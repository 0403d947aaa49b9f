using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Runner;
using Mesh.Runner.Experts;

namespace Expert.Worker.Child;

/// <summary>Loads a model while the router starts. The table adopts the load when it asks for that replica.</summary>
internal sealed class EarlyLoad(ModelRunner runner, HubModels hub, IConfiguration configuration)
{
    private ExpertSpec? _unclaimed;

    /// <summary>Only the router may order a download.</summary>
    public void Begin()
    {
        var spec = new FirstModel(configuration[PathSettings.Data]!, configuration["Mesh:Models"]!).Read();
        if (spec?.Tuning is { Machines: not null } voted && !voted.Names(configuration["Mesh:Instance"]))
            return;
        if (spec is { Replicas: 1, Stages: not > 1 } && (spec.Source.Kind == SourceKind.File || (HubModels.IsNamed(spec) && hub.Has(spec))))
            runner.Want(Wanted.Loaded, _unclaimed = spec);
    }

    /// <summary>The router reads all headers before it loads anything. A model that it has not named by then was removed, and frees its memory.</summary>
    public Task OnWantedAsync(ExpertId replica, Wanted wanted) =>
        (replica == _unclaimed?.Id || wanted == Wanted.Loaded) && Interlocked.Exchange(ref _unclaimed, null) is { } spec
            && (spec.Id != replica || wanted == Wanted.Gone)
            ? runner.RemoveAsync(spec.Id)
            : Task.CompletedTask;
}
