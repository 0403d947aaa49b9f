using System.Collections.Concurrent;
using Governance.Workflows.Tests.Faults;
using Mesh.Contracts.Observations;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Governance.Workflows.Tests.SelfImprovement;

/// <summary>What the agent sees of 280 scripted machines: the real diagnosis of their records, and real governance. No model answers.</summary>
internal sealed class ScriptedFleet
{
    private readonly Lock _gate = new();
    private readonly ScriptedDay _day = new() { Start = DateTimeOffset.UtcNow.AddHours(-3) };

    public ScriptedFleet(GovernedMesh mesh)
    {
        for (var i = 0; i < 280; i++)
            _day.Machine($"pc{i}", budget: 6);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddHttpForwarder();
        App = builder.Build();
        App.MapForwarder("/governance/{**rest}", $"{mesh.Http.BaseAddress}");
        App.MapForwarder("/ledger/{**rest}", $"{mesh.Http.BaseAddress}");
        App.MapGet("/mesh/status", () => new { governance = new { halted = mesh.Routers[0].Node.IsHalted, lease = "held" } });
        App.MapGet("/mesh/experts", () => new { experts = Fetching.Select(machine => new { state = "loading", reason = "Downloading", machine }) });
        App.MapGet("/mesh/observations", () => Results.Json(
            new RouterObservations("", _day.Start, DateTimeOffset.UtcNow, new(0, 0, 0, 0, 0, 0, 0), [], [], [], Refusals, []),
            ObservationJson.Default));
        App.MapGet("/mesh/requests", (DateTimeOffset since) =>
            Results.Json(With(day => new RequestList(day.Records.FindAll(record => record.At >= since), 0, [])), RecordJson.Default));
        App.MapGet("/mesh/why", WhyAsync);
    }

    public WebApplication App { get; }

    public string[] Fetching { get; set; } = [];

    public SecurityEvent[] Refusals { get; set; } = [];

    /// <summary>The sets of machines whose replay is held back now.</summary>
    public ConcurrentDictionary<string, bool> Replaying { get; } = [];

    public Task MayReplay { get; set; } = Task.CompletedTask;

    public T With<T>(Func<ScriptedDay, T> use)
    {
        lock (_gate)
            return use(_day);
    }

    /// <summary>Twelve requests arrive now.</summary>
    public void Ask(string model, double queue) =>
        With(day => day.AskOften(model, r => r with { At = DateTimeOffset.UtcNow, QueueSeconds = queue }));

    /// <summary>Twelve requests from now on, with the pauses of <see cref="Expire"/>. Without pauses, a longer keep-alive gains nothing.</summary>
    /// <param name="queue">Seconds that a request waits after a pause.</param>
    public void AskWithPauses(string model, double queue = 0) => With(day => day.AskOften(model, r =>
        r with { At = DateTimeOffset.UtcNow.AddSeconds(1) + (r.At - day.Start), QueueSeconds = r.At > day.Start ? queue : 0 }));

    /// <summary>Each request of this model has waited 5 s for a load.</summary>
    public void Expire(string model, string machine) => With(day => day.Model(model, machine, size: 1, keepAlive: 60)
        .AskOften(model, record => record with { LoadSeconds = 5 }, work => work with { Load = LoadReason.Expired }));

    private async Task<IResult> WhyAsync(string[] machine, CancellationToken cancellationToken)
    {
        if (machine.Length > 0)
        {
            Replaying[string.Join(' ', machine)] = true;
            await MayReplay.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Replaying.TryRemove(string.Join(' ', machine), out _);
        }
        return Results.Json(
            With(day => day.Explain(day.Question with { Machines = machine is [] ? null : machine.ToHashSet() })), RecordJson.Default);
    }
}
