using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Dapr.Workflow;
using Grpc.Core;
using Mesh.Governance.Operations;
using Mesh.Workflows;
using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Runs;

/// <summary>A task that is not taken now.</summary>
/// <param name="status">Of HTTP.</param>
public sealed class RunRefusedException(int status, string code, string message) : Exception(message)
{
    public int Status { get; } = status;

    public string Code { get; } = code;
}

/// <summary>A run that was begun.</summary>
/// <param name="Preview">What it will look for, for people.</param>
public sealed record BegunRun(string Run, TaskKind? Kind, string Preview);

/// <summary>Begins runs. One is acknowledged when its first entry is committed: whatever dies then, the watchdog starts it again.</summary>
internal sealed class Runs(RunLog log, MeshClient mesh, MeshStanding standing, DaprWorkflowClient workflows, RunMeter meter, IOptions<SelfPromptOptions> options, TimeProvider time)
{
    public const string First = LoggedRun.First, ForIdea = ", to try an idea";
    public const int MostOpen = 8;
    private readonly SemaphoreSlim _turn = new(1, 1);

    public static string NewId() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Of the run that is due in a slot of time, the same for every process that thinks of it.</summary>
    public static string IdOf(long slot, string member) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{member}/{slot}")).AsSpan(0, 16));

    /// <param name="idea">A change to try in place of what the analysers find.</param>
    /// <param name="id">One that is begun already is answered as it is.</param>
    /// <exception cref="RunRefusedException">The agent is off, the mesh is halted or without lease, or too much is under way.</exception>
    public Task<BegunRun> BeginAsync(string id, TaskKind? kind, Operation? idea, string who, CancellationToken cancellationToken) => BeginAsync(
        id, kind, kind switch { null => Enum.GetValues<TaskKind>(), TaskKind.Waiting => [TaskKind.Waiting], _ => null }, idea, who,
        cancellationToken);

    /// <summary>Begins a scheduled run of these tasks only.</summary>
    /// <exception cref="RunRefusedException">As for any run.</exception>
    public Task<BegunRun> BeginDueAsync(string id, TaskKind[] kinds, CancellationToken cancellationToken) => BeginAsync(
        id, kinds is [var one] ? one : null, kinds, null,
        $"on time, for {string.Join(", ", kinds.Select(kind => NameOf(kind)))}", cancellationToken);

    private async Task<BegunRun> BeginAsync(string id, TaskKind? kind, TaskKind[]? kinds, Operation? idea, string who, CancellationToken cancellationToken)
    {
        if (!options.Value.Enabled)
            throw new RunRefusedException(StatusCodes.Status409Conflict, "disabled", $"This agent is off: {SelfPromptOptions.Section}:Enabled is false.");
        try
        {
            await standing.RequireRunningAsync(isNow: true, cancellationToken);
        }
        catch (PolicyRefusedException refused)
        {
            throw new RunRefusedException(StatusCodes.Status503ServiceUnavailable, refused.Code == PolicyRefusedException.Halted ? "mesh_halted" : refused.Code, refused.Message);
        }
        await _turn.WaitAsync(cancellationToken);
        try
        {
            await RequireRoomAsync(id, cancellationToken);
            var input = new RunInput(id, kind, time.GetUtcNow().ToUnixTimeSeconds(), options.Value.MaxTrials, options.Value.PollInterval,
                (long)options.Value.ReviewTime.TotalSeconds)
            {
                Idea = idea,
                Kinds = kinds,
            };
            var artifact = await mesh.PutArtifactAsync(JsonSerializer.SerializeToUtf8Bytes(input, AgentJson.Options), cancellationToken);
            var first = await log.WriteAsync(
                id, First, $"{NameOf(kind)}: begun {who}{(idea is null ? "" : ForIdea)}.", artifact, null, cancellationToken);
            meter.OnBegin();
            await TryStartAsync(new(id, first.Act.Artifact));
            return new(id, kind, idea is null ? Preview(kind) : "Test one change offline, and propose it if it helps.");
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Runs that began and have not ended, by their first entries.</summary>
    public async Task<IReadOnlyList<OpenRun>> OpenAsync(CancellationToken cancellationToken) =>
    [
        .. (await log.OpenAsync(cancellationToken)).GroupBy(s => s.Act.Run)
        .Select(run => new OpenRun(run.Key, run.FirstOrDefault(s => s.Act.Step == First)?.Act.Artifact)),
    ];

    /// <summary>What a run was begun with.</summary>
    /// <exception cref="InvalidOperationException">It is not kept any more.</exception>
    public async Task<RunInput> InputAsync(OpenRun run, CancellationToken cancellationToken)
    {
        var bytes = run.Artifact is { } hash ? await mesh.FindArtifactAsync(hash, cancellationToken) : null;
        return bytes is not null && JsonSerializer.Deserialize<RunInput>(bytes, AgentJson.Options) is { } input && input.Run == run.Run
            ? input : throw new InvalidOperationException($"The input of the run {run.Run} is no longer stored.");
    }

    public static string NameOf(TaskKind? kind) => kind is { } one ? JsonNamingPolicy.SnakeCaseLower.ConvertName(one.ToString()) : "all";

    /// <summary>The kind that a first entry names; all where it names none.</summary>
    public static TaskKind? KindOf(string summary)
    {
        var name = summary.Split(':')[0];
        return Enum.GetValues<TaskKind>().Cast<TaskKind?>().FirstOrDefault(k => NameOf(k) == name);
    }

    /// <exception cref="RunRefusedException">So many are open, or were begun within an hour: each is a few entries of the ledger for ever.</exception>
    private async Task RequireRoomAsync(string id, CancellationToken cancellationToken)
    {
        var all = LoggedRun.AllOf(await log.NewestAsync(RunLog.MostRuns, cancellationToken));
        if (all.Any(run => run.Id == id))
            return;
        // Children have their own limit, which also bounds the parents that wait for them.
        var begun = Array.FindAll(all, run => run.Parent is null);
        var open = begun.Count(run => !run.IsOver && !all.Any(child => child.Parent == run.Id && !child.IsOver));
        if (open >= MostOpen)
            throw new RunRefusedException(StatusCodes.Status429TooManyRequests, "too_many_runs", $"{open} runs are in progress; the limit is {MostOpen}.");
        var since = time.GetUtcNow().AddHours(-1).ToUnixTimeSeconds();
        if (begun.Count(run => run.Steps[0].Created > since) >= options.Value.MaxRunsPerHour)
            throw new RunRefusedException(StatusCodes.Status429TooManyRequests, "too_many_runs", $"The limit of {options.Value.MaxRunsPerHour} runs per hour is reached.");
    }

    private async Task TryStartAsync(OpenRun run)
    {
        try
        {
            using var soon = new CancellationTokenSource(TimeSpan.FromSeconds(5), time);
            await workflows.StartOnceAsync(
                nameof(SelfPromptWorkflow), StepCalls.InstanceOf(run.Run), await InputAsync(run, soon.Token), soon.Token);
        }
        catch (Exception fault) when (fault is RpcException or OperationCanceledException or HttpRequestException)
        {
            // It is in the ledger: the watchdog starts it.
        }
    }

    private static string Preview(TaskKind? kind) => kind switch
    {
        TaskKind.SchedulerOptimization =>
            "Test offline whether other values of K, over-selection and deadlines speed up tokens without making answers worse, and propose those that do.",
        TaskKind.ConfigTuning => "Test on held-out texts whether other gate or evidence settings, or a retrained gate, lower perplexity, and propose those that do.",
        TaskKind.SecurityLogAnalysis => "Check refused requests, API keys and unusual experts for attacks, and propose revocations, rate limits or quarantines.",
        TaskKind.TestGeneration => "Turn unlikely or badly rated answers into regression cases, and propose those that fail today.",
        TaskKind.GovernanceProposalDraft => "Find issues that members should decide, and draft a text or a major change with its blast radius.",
        TaskKind.Waiting => "Find out why requests wait, replay them with each cure, and propose the cures that save time.",
        _ => "Search the mesh's measurements for improvements, test them offline, and propose those that help.",
    };
}

/// <param name="Artifact">What it was begun with.</param>
public sealed record OpenRun(string Run, string? Artifact);
