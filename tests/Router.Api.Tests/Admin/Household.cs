using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Router.Api.Tests.Admin;

/// <summary>The real token loop over toys: alpha and beta on two workers of this computer, attic on a machine, and big split over both.</summary>
internal sealed class Household : IAsyncDisposable
{
    private const long GB = 1_000_000_000;
    private volatile Task _released = Task.CompletedTask;

    public RouterHost Router { get; private set; } = null!;

    public static async Task<Household> StartAsync()
    {
        var (house, toys) = (new Household(), new ScriptedWorkers());
        foreach (var name in (string[])["alpha", "beta", "attic", "big"])
        {
            toys.PutToy(name, name.Length, toy => new Held(toy, house));
            toys.Change(name, card => card with { MemoryBytes = 4 * GB });
        }
        toys.Offload("alpha", new("CUDA0", 9, 9, 3 * GB));
        toys["beta"].Change(status => status with { Worker = "worker-2" });
        var stage = new ChainStage("worker-1", false, new(0, 10), 2 * GB) { Offload = new("cpu", 0, 11, 0) };
        toys["big"].Change(status => status with { Chain = new([stage, stage with { Host = "attic", IsJoined = true, Layers = new(10, 22) }]) });
        toys.Join(new("attic", IsOwn: true), new("zoe") { IsAway = true });
        house.Router = await RouterHost.StartToysAsync(toys);
        toys.Workers = [Worker("worker-1", Environment.MachineName, "here"), Worker("worker-2", Environment.MachineName, "here")];
        return house;
    }

    public static WorkerProfile Worker(string name, string? host, string memory) => new(name, name, Hardware.CpuOnly, new(memory, 48 * GB))
    {
        HostName = host,
        Computer = new("Ryzen 9", 16, 64 * GB, [new("CUDA0", "RTX 4090", 24 * GB, 20 * GB, false)]),
    };

    public static object Question(string model) => new { model, prompt = "A secret", max_tokens = 2 };

    public Task AskAsync(string model) => Router.AskAsync("/v1/completions", Question(model));

    /// <summary>No step ends until the result is set.</summary>
    public TaskCompletionSource Hold()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _released = release.Task;
        return release;
    }

    public ValueTask DisposeAsync() => Router.DisposeAsync();

    private sealed class Held(IExpertChannel toy, Household house) : IExpertChannel
    {
        public ExpertId Expert => toy.Expert;

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            await house._released.WaitAsync(cancellationToken);
            await toy.StepAsync(request, reply, cancellationToken);
        }

        public void Release(SessionId session) => toy.Release(session);
    }
}
