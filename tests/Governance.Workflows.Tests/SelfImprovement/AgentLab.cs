using System.Net.Http.Json;
using Dapr.Workflow;
using Governance.Workflows.Tests.Faults;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SelfPrompt.Agent.Api;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Hosting;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Runs;

namespace Governance.Workflows.Tests.SelfImprovement;

/// <summary>The agent and governance as processes with real sidecars, around a <see cref="ScriptedFleet"/>.</summary>
public abstract class AgentLab(Func<SidecarProcesses> sidecar, string? missing) : IAsyncLifetime
{
    private readonly HttpClient _http = new() { BaseAddress = new($"http://127.0.0.1:{Ports.Free(1)[0]}") };
    private SidecarProcesses _sidecar = null!;

    /// <summary>The agent's parts once more, never started. They know only what a restarted agent would.</summary>
    private WebApplication _parts = null!;

    public string? Missing => missing;

    internal ChildProcess Agent { get; private set; } = null!;

    internal ScriptedFleet Fleet { get; private set; } = null!;

    internal Telling People { get; private set; } = null!;

    internal DaprWorkflowClient Workflows => _parts.Services.GetRequiredService<DaprWorkflowClient>();

    public async Task InitializeAsync()
    {
        if (missing is not null)
            return;
        var mesh = await GovernedMesh.StartAsync(sidecar());
        (People, Fleet, _sidecar) = (await Telling.BeginAsync(mesh), new(mesh), sidecar());
        await Fleet.App.StartAsync();
        var key = Path.Combine(mesh.Data, "agent.key");
        GovernedMesh.People["agent"].Save(key);
        var settings = new Dictionary<string, string>
        {
            ["ASPNETCORE_URLS"] = $"{_http.BaseAddress}",
            ["DAPR_HTTP_PORT"] = $"{_sidecar.HttpPort}",
            ["DAPR_GRPC_PORT"] = $"{_sidecar.GrpcPort}",
            ["Mesh__Data"] = mesh.Data,
            ["Mesh__SelfPrompt__Enabled"] = "true",
            ["Mesh__SelfPrompt__Interval"] = "00:00:00",
            ["Mesh__SelfPrompt__PollInterval"] = "00:00:00.500",
            ["Mesh__SelfPrompt__KeyFile"] = key,
            ["Mesh__SelfPrompt__Router"] = Fleet.App.Urls.Single(),
        };
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddInMemoryCollection(settings.Select(s => new KeyValuePair<string, string?>(s.Key.Replace("__", ":"), s.Value)));
        builder.Logging.ClearProviders();
        builder.AddSelfPrompt();
        _parts = builder.Build();
        Agent = new("dotnet", [Path.Combine(AppContext.BaseDirectory, "SelfPrompt.Agent.dll")], mesh.Data, settings, comesBack: true);
        await _sidecar.StartAsync("selfprompt", _http.BaseAddress!.Port);
        await RunsAsync(_ => true);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        People?.Dispose();
        foreach (var part in new IAsyncDisposable?[] { Agent, _parts, _sidecar, Fleet?.App, People?.Mesh }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
    }

    internal Task<TaskKind[]> NewsAsync() => _parts.Services.GetRequiredService<News>().KindsAsync(default);

    internal async Task<string> BeginAsync(string kind = "waiting")
    {
        using var answer = await _http.PostAsJsonAsync("/selfprompt/runs", new { kind });
        return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<BegunRun>(AgentJson.Options))!.Run;
    }

    internal async Task<IReadOnlyList<RunView>> RunsAsync(Func<IReadOnlyList<RunView>, bool> until)
    {
        IReadOnlyList<RunView> runs = [];
        await Eventually.HoldsAsync(
            async () => until(runs = (await _http.GetFromJsonAsync<RunList>("/selfprompt/runs?limit=200", AgentJson.Options))!.Runs),
            seen: () => string.Join('\n', [.. runs.Select(run => $"{run.Run} {run.Status}: {run.Steps[^1].Summary}"), .. Agent.Lines.TakeLast(30)]),
            notYet: fault => fault is HttpRequestException, pause: TimeSpan.FromMilliseconds(200));
        return runs;
    }

    /// <returns>The run's children, once it has this step.</returns>
    internal async Task<RunView[]> StepAsync(string id, string step) =>
        [.. (await RunsAsync(runs => runs.Any(run => run.Run == id && run.Steps.Any(one => one.Step == step)))).Where(run => run.Parent == id)];

    internal async Task<ReportLine> EndAsync(string id)
    {
        await StepAsync(id, "end");
        return (await _http.GetFromJsonAsync<Report>("/selfprompt/report?limit=200", AgentJson.Options))!.Runs.Single(line => line.Run == id);
    }
}
