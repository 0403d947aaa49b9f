namespace Mesh.Hosting.Services;

/// <summary>A manager that starts the <see cref="Supervisor"/>, because it can neither keep a log of bounded size nor read secrets from a file.</summary>
/// <param name="folder">For the plan and the log.</param>
internal abstract class SupervisedService(string folder, TimeProvider time) : ServiceManager(time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200), StopTimeout = RestartPolicy.StopTimeout * 1.5;

    public override string Log => ServiceLog.FileIn(folder);

    protected override string Settings => Path.Combine(folder, "service.json");

    public override IReadOnlyList<ServiceFile> FilesOf(ServicePlan plan) => [new(Definition, DefinitionOf(plan)), new(Settings, plan.ToJson(), IsSecret: true)];

    public override Task<ServiceState> StateAsync(CancellationToken cancellationToken) => Task.FromResult(Supervisor.StateIn(folder));

    public override Task<IReadOnlyList<string>> LastLinesAsync(CancellationToken cancellationToken) => Task.FromResult(ServiceLog.LastLines(folder, LogLines));

    protected abstract string DefinitionOf(ServicePlan plan);

    /// <exception cref="ToolException">It still runs after the timeout.</exception>
    protected async Task WaitForEndAsync(Func<Task<bool>> isRunning, CancellationToken cancellationToken)
    {
        for (var began = Time.GetTimestamp(); await isRunning(); await Task.Delay(PollInterval, Time, cancellationToken))
            if (Time.GetElapsedTime(began) > StopTimeout)
                throw new ToolException(ExitCode.TimedOut, $"The service did not stop within {StopTimeout.TotalSeconds:0} s. See {Log}.");
    }
}
