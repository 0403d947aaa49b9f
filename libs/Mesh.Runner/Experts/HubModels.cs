using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Mesh.Runner.Experts;

/// <summary>Downloads the models of experts that name one of the hub instead of a file.</summary>
/// <param name="people">Gets the progress, a line for each tenth.</param>
public sealed partial class HubModels(IConfiguration configuration, TextWriter people, TimeProvider time, ILogger<HubModels> logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(5);

    /// <summary>Runs the download of an expert's file, which gives its path. A machine that rests puts it off.</summary>
    public Func<ExpertSpec, Func<CancellationToken, Task<string>>, CancellationToken, Task<string>>? Schedule { get; set; }

    /// <summary>Whether it names a model of the hub.</summary>
    public static bool IsNamed(ExpertSpec spec) => ModelName.IsOfHub(spec.ModelPath);

    /// <summary>Without a request.</summary>
    /// <returns>The path, or null: it is not on this machine.</returns>
    /// <exception cref="HubException">The name or a setting is wrong.</exception>
    public string? Find(ExpertSpec spec) => new ModelCache(Settings()).Find(HubName.Parse(spec.ModelPath))?.Path;

    /// <summary>As <see cref="Find"/>. False for a wrong name too.</summary>
    public bool Has(ExpertSpec spec)
    {
        try
        {
            return Find(spec) is not null;
        }
        catch (HubException)
        {
            return false;
        }
    }

    /// <inheritdoc cref="ModelCache.ProjectorOf"/>
    public (string? Path, string? Failure) ProjectorOf(ExpertSpec spec) => new ModelCache(Settings()).ProjectorOf(HubName.Parse(spec.ModelPath));

    /// <inheritdoc cref="ModelCache.HeadOf"/>
    public string? HeadOf(ExpertSpec spec) => new ModelCache(Settings()).HeadOf(HubName.Parse(spec.ModelPath));

    /// <summary>For a projector that has a name of its own. It does not wait for a network, because the model can serve text.</summary>
    /// <returns>Null, or why it cannot be had.</returns>
    public async Task<string?> FetchProjectorAsync(HostedExpert expert, string name)
    {
        try
        {
            await PullAsync(expert, name, null);
            return null;
        }
        catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException)
        {
            return $"The projector was not downloaded. {fault.Message}";
        }
        finally
        {
            expert.Fetched();
        }
    }

    /// <summary>Tries on while there is no network.</summary>
    /// <param name="name">Of another model than its own.</param>
    /// <param name="checkSize">See <see cref="ModelHub.CheckSize"/>.</param>
    /// <returns>The path.</returns>
    /// <exception cref="ExpertRefusedException">It cannot be had.</exception>
    public async Task<string> FetchAsync(HostedExpert expert, string? name = null, Func<long, Task>? checkSize = null)
    {
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                return await PullAsync(expert, name ?? expert.Spec.ModelPath, checkSize);
            }
            catch (HubException fault) when (fault.Fault is HubFault.Unreachable or HubFault.CutOff)
            {
                LogWaiting(expert.Spec.Id, fault.Message, pause.TotalSeconds);
                expert.Download = new(0, 0, fault.Message);
                expert.Fetches($"{fault.Message} Retrying in {pause.TotalSeconds:0} s.");
                await Task.Delay(pause, time, expert.Stopping);
            }
            catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException)
            {
                throw new ExpertRefusedException(fault.Message);
            }
        }
    }

    private async Task<string> PullAsync(HostedExpert expert, string name, Func<long, Task>? checkSize)
    {
        expert.Download = null;
        // Made anew each time: by then there may be a token.
        using var hub = new ModelHub(Settings(), time) { CheckSize = checkSize, WithProjectors = name == expert.Spec.ModelPath && expert.Spec.ProjectorPath is null };
        var progress = new Watching(expert, new(people, isTerminal: false, time));
        Func<CancellationToken, Task<string>> pull = async token => (await hub.PullAsync(HubName.Parse(name), progress, token)).Path;
        var path = await (Schedule is null || Has(expert.Spec with { ModelPath = name }) ? pull(expert.Stopping)
            : Schedule(expert.Spec, pull, expert.Stopping));
        if (name != expert.Spec.ModelPath || expert.Spec.StagedVersion is not { } version)
            return path;
        // As a rule it is staged already, but the copy may have come to a worker with a cache of its own.
        var (cache, named) = (new ModelCache(Settings()), HubName.Parse(name));
        if (cache.FindStaged(named, HubName.Parse(version)) is { } staged)
            return staged;
        var check = await hub.StageAsync(named, progress, expert.Stopping);
        return check is { Newer: null, Unchecked: null } ? path : cache.FindStaged(named, HubName.Parse(version))
            ?? throw new HubException(HubFault.Missing, check.Unchecked ?? $"The hub no longer has {version}.");
    }

    public HubSettings Settings() => HubSettings.From(variable => configuration[variable]);

    private sealed class Watching(HostedExpert expert, ProgressLines lines) : IProgress<HubProgress>
    {
        public void Report(HubProgress value)
        {
            lines.Report(value);
            expert.Download = value.Pause is null ? new(value.Done, value.Total) : null;
            if (value.Pause is { } pause)
                expert.Fetches($"The download failed. Retrying in {pause.TotalSeconds:0} s.");
            else
                expert.Fetches($"Downloading: {Sizes.Of(value.Done)} of {Sizes.Of(value.Total)}", (float)value.Done / value.Total);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to download the model of {Expert}: {Reason} Retrying in {Seconds:0} s")]
    private partial void LogWaiting(ExpertId expert, string reason, double seconds);
}
