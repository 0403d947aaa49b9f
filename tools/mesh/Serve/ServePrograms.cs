using Dapr.Sidecar.Hosting;
using Dapr.Sidecar.Storage;
using Expert.Worker.Child;
using Expert.Worker.Hosting;
using Mesh.Accounts.Keys;
using Mesh.Hosting.Serve;
using Mesh.Platform.Network;
using Microsoft.Extensions.Configuration;
using Router.Api;
using ServiceDefaults;
using AgentProgram = global::SelfPrompt.Agent.Hosting.AgentProgram;
using GovernanceProgram = global::Governance.Workflows.Hosting.GovernanceProgram;

namespace Mesh.Tool.Serve;

/// <summary>Each program is named in a method of its own, so that its assemblies are loaded only when it starts.</summary>
internal sealed class ServePrograms : IServePrograms
{
    public static Task<int> RunChildAsync() => WorkerProcess.RunChildAsync((port, start, workerMayStart, stop) =>
        new ChildProgram(port, start, workerMayStart).RunAsync(new(new Dictionary<string, string?>(), ServiceOutput.ToConsole(), IsMain: true), stop));

    public Task<int> RunRouterAsync(int[]? runnerPorts, NetworkEndpoint? network, ProgramRun run) =>
        (runnerPorts is null ? RouterProgram.Service : RouterProgram.WithChildren(runnerPorts))
            .RunAsync(EmbeddingOf(run) with { IsMain = true, Network = network }, run.Stop);

    public Task<int> RunWorkerAsync(ProgramRun run) => WorkerProgram.Service.RunAsync(EmbeddingOf(run), run.Stop);

    public Task<int> RunGovernanceAsync(ProgramRun run) => GovernanceProgram.Service.RunAsync(EmbeddingOf(run), run.Stop);

    public Task<int> RunAgentAsync(ProgramRun run) => AgentProgram.Service.RunAsync(EmbeddingOf(run), run.Stop);

    /// <summary>Its faults lose their prefix, which would mark them as those of a wrong setting: a locked or full disk may pass.</summary>
    public Task<int> RunSidecarAsync(string[] arguments, ProgramRun run) =>
        SidecarProgram.RunAsync(arguments, line => run.WriteLine(line.Replace("error: ", ""), true), EmbeddingOf(run).Apply, run.Stop);

    public void CheckSidecarData(string folder) => DataFormat.Check(folder);

    public void CheckReceivers(IConfiguration settings) => GovernanceProgram.CheckReceivers(settings);

    public string[] DrawCode(string link) => QrCode.Draw(link);

    private static Embedding EmbeddingOf(ProgramRun run) => new(run.Settings, new(run.WriteLine), IsMain: false);
}
