using System.Text;
using Mesh.Door;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Joining.Local;

/// <summary>Runs an own machine's router, and tells the <c>mesh</c> command its address and key.</summary>
internal sealed class MachineRouter(IOwnMachine machine, RunLocalRouter run, Func<ILocalRouter, IDoorMachine> describe, Action<string> say)
{
    private readonly TaskCompletionSource<ILocalRouter?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Only the folder's owner can read the key, so a program that asks the door cannot add or remove models.</summary>
    private readonly Stream? _file = BestEffort.Try(() => OwnerOnly.CreateFile(DoorAddress.RouterFileIn(machine.Folder)));

    /// <summary>Null: it did not start.</summary>
    public Task<ILocalRouter?> Started => _started.Task;

    /// <summary>Returns before it is stopped only if the router fails.</summary>
    public async Task RunAsync(string[] settings, DoorServer? door, CancellationToken stop)
    {
        var fault = await run(machine, settings, AddDoor, Publish, stop);
        var what = _started.TrySetResult(null) ? "did not start" : "has stopped";
        _file?.Dispose();
        if (stop.IsCancellationRequested)
            return;
        say($"This machine cannot answer alone, because its router {what}: {fault}");
        File.Delete(DoorAddress.RouterFileIn(machine.Folder));

        void AddDoor(WebApplicationBuilder builder)
        {
            builder.Services.AddSingleton(services => describe(services.GetRequiredService<ILocalRouter>()));
            door?.AddTo(builder);
        }
    }

    private void Publish(ILocalRouter router)
    {
        _started.SetResult(router);
        using (_file)
            _file?.Write(Encoding.UTF8.GetBytes($"{router.Address} {machine.Token}"));
    }
}
