using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.RunState;

namespace SelfPrompt.Agent.Runs.Children;

/// <summary>Child runs in the ledger. A child holds its machines from its first entry to its last.</summary>
internal sealed class ChildLog(RunLog log, MeshClient mesh, RunMeter meter)
{
    private readonly ConcurrentDictionary<string, ChildInput> _inputs = new();

    /// <summary>The same whenever a step is repeated.</summary>
    public static string IdOf(string run, string name) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{run}/child/{name}")).AsSpan(0, 16));

    /// <summary>All that governance still lists.</summary>
    public async Task<LoggedRun[]> ListAsync(CancellationToken cancellationToken) =>
        Array.FindAll(LoggedRun.AllOf(await log.NewestAsync(RunLog.MostRuns, cancellationToken)), run => run.Parent is not null);

    public async Task BeginAsync(string parent, ChildInput child, CancellationToken cancellationToken)
    {
        var artifact = await mesh.PutArtifactAsync(JsonSerializer.SerializeToUtf8Bytes(child, AgentJson.Options), cancellationToken);
        await log.WriteAsync(child.Run.Run, LoggedRun.First, $"{LoggedRun.ChildOf}{parent}.", artifact, child.Resumed?.Proposal, cancellationToken);
        meter.OnBegin();
    }

    /// <summary>Null for a run that is no child, and for an ended one whose artifact has made room for others.</summary>
    public async Task<ChildInput?> InputAsync(LoggedRun run, CancellationToken cancellationToken)
    {
        if (run.Parent is null || run.Steps[0].Artifact is not { } hash)
            return null;
        if (_inputs.TryGetValue(hash, out var known))
            return known;
        if (_inputs.Count > RunLog.MostRuns)
            _inputs.Clear();
        try
        {
            return _inputs[hash] = await mesh.GetAsync<ChildInput>($"governance/artifacts/{hash}?wake=false", cancellationToken);
        }
        catch (MeshAnswerException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    public async Task<List<ChildInput>> InputsAsync(IEnumerable<LoggedRun> runs, CancellationToken cancellationToken)
    {
        var inputs = new List<ChildInput>();
        foreach (var run in runs)
            if (await InputAsync(run, cancellationToken) is { } input)
                inputs.Add(input);
        return inputs;
    }
}
